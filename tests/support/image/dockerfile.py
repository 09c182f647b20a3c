"""The Dockerfile, carried out without a container engine: the same commands, with its folders below one of ours.

This does not cover what a container engine adds: the base image, its Python, layers, and file system isolation.
"""

import ensurepip
import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from dockerfile_parse import DockerfileParser
from support.paths import ROOT

USER: Final = 65532
FOLDERS: Final = ("/opt/arc-monitor", "/var/lib/arc-monitor", "/src", "/tmp")


def instructions(path: Path = ROOT / "Dockerfile") -> list[tuple[str, str]]:
    """Every instruction with its value, lines joined."""
    with path.open("rb") as file:
        found: list[dict[str, Any]] = DockerfileParser(fileobj=file).structure
    return [(one["instruction"], one["value"]) for one in found if one["instruction"] != "COMMENT"]


def only(name: str) -> str:
    """Return the value of an instruction that appears exactly once."""
    [value] = [value for each, value in instructions() if each == name]
    return value


@dataclass
class Image:
    """What the Dockerfile makes.

    Attributes:
        root: our folder that stands for the image's ``/``.
        environ: the variables that it sets in its last stage.
    """

    root: Path
    environ: dict[str, str] = field(default_factory=dict)
    _here: Path = Path("/")

    def here(self, text: str) -> str:
        """Replace the image's paths in a text with the local ones."""
        return re.sub(rf"(?<![\w.])({'|'.join(map(re.escape, FOLDERS))})\b", rf"{self.root}\1", text)

    def build(self) -> None:
        """Carry out every instruction that does something."""
        for name in FOLDERS:
            Path(self.here(name)).mkdir(parents=True, exist_ok=True)
        Path(self.here("/tmp")).chmod(0o1777)
        self._provide_python()
        for name, value in instructions():
            match name:
                case "FROM":
                    self.environ, self._here = {}, self.root
                case "ENV":
                    self.environ |= self._variables(value)
                case "WORKDIR":
                    self._here = Path(self.here(value))
                case "COPY" if not value.startswith("--from="):
                    self._copy(*value.split())
                case "RUN":
                    self._run(value)
        # The image's root file system is read-only, so its user must not be able to write here.
        for path in (self.root / "opt").rglob("*"):
            if not path.is_symlink():
                path.chmod(path.stat().st_mode & 0o555)

    def command(self, *arguments: str) -> list[str]:
        """The entry point with arguments."""
        [program] = words(only("ENTRYPOINT"))
        return [str(self.root / "opt/arc-monitor/bin" / program), *arguments]

    def as_user(self) -> dict[str, Any]:
        """Return ``subprocess`` arguments that run a process as the image's user, with only the image's variables."""
        path = f"{self.root}/opt/arc-monitor/bin:/usr/bin:/bin"
        return {**_user(), "env": self.environ | {"PATH": path}, "cwd": self.here(self._working_folder())}

    def _provide_python(self) -> None:
        """Put a Python with pip, as the base image has one, on the image's PATH."""
        # Root's own Python may be in a directory that other users can't read.
        candidates = (f"{sys.base_prefix}/bin/python3", "/usr/bin/python3")
        base = next(filter(_serves, candidates), None)
        if base is None:
            raise AssertionError(f"no Python 3.11 or later that user {USER} may run: install Debian's python3")
        subprocess.run([base, "-m", "venv", "--without-pip", str(self.root / "usr")], check=True)
        python = str(self.root / "usr/bin/python")
        # Linux distributions keep the wheel outside the standard library.
        wheels = sysconfig.get_config_var("WHEEL_PKG_DIR") or Path(ensurepip.__file__).parent / "_bundled"
        [wheel] = Path(wheels).glob("pip-*.whl")
        options = ("--quiet", "--disable-pip-version-check", "--no-index")
        subprocess.run([sys.executable, "-m", "pip", "--python", python, "install", *options, str(wheel)], check=True)

    @staticmethod
    def _working_folder() -> str:
        return [value for name, value in instructions() if name == "WORKDIR"][-1]

    def _variables(self, value: str) -> dict[str, str]:
        pairs = (part.split("=", 1) for part in value.split())
        return {name: self.here(text).replace("$PATH", os.environ["PATH"]) for name, text in pairs}

    def _copy(self, *parts: str) -> None:
        *sources, target = parts
        where = self._here / target
        for source in sources:
            path = ROOT / source
            if path.is_dir():
                shutil.copytree(path, where, ignore=shutil.ignore_patterns("__pycache__"))
            else:
                to = where / path.name if target.endswith("/") else where
                to.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(path, to)

    def _run(self, command: str) -> None:
        mapped = self.here(command)
        if os.getuid() != 0:
            mapped = mapped.replace(f"-o {USER} -g {USER}", "")
        environ = os.environ | self.environ | {"PATH": f"{self.root}/usr/bin:{os.environ['PATH']}"}
        # Use the current user's cache. The image itself has none.
        environ.pop("PIP_NO_CACHE_DIR", None)
        done = subprocess.run(
            ["sh", "-ec", mapped], cwd=self._here, env=environ, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise AssertionError(f"RUN {command}\n{done.stdout}{done.stderr}")


def _serves(python: str) -> bool:
    """Whether the image's user may run this Python, and it is recent enough."""
    fit = [python, "-c", "import sys; sys.exit(sys.version_info < (3, 11))"]
    try:
        return subprocess.run(fit, check=False, capture_output=True, **_user()).returncode == 0
    except OSError:
        return False


def _user() -> dict[str, Any]:
    return {"user": USER, "group": USER, "extra_groups": ()} if os.getuid() == 0 else {}


def words(value: str) -> list[str]:
    """An exec-form value."""
    found: list[str] = json.loads(value)
    return found
