"""Container images made from files of this machine: no engine, no registry, nothing pulled."""

import hashlib
import importlib.metadata
import importlib.util
import io
import json
import re
import subprocess
import sys
import sysconfig
import tarfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from support.cluster.node import BUSYBOX
from support.image.dockerfile import ROOT, instructions, only, words
from support.image.lock import pins
from support.sim.build import folder as scaleset_programs

PRODUCT: Final = "local/arc-monitor:1"
RUNNER: Final = "local/runner:1"

_HERE: Final = Path(__file__).resolve().parent
_PACKAGES: Final = "/opt/arc-monitor/lib"
_LEFT_OUT: Final = re.compile(
    r"/(site-packages|dist-packages|test|tests|idlelib|lib2to3|ensurepip|config-[^/]*)(/|$)|\.opt-\d\.pyc$"
)
_LIBRARY: Final = re.compile(r"(/\S+) \(0x")
_MANAGER: Final = f"#!/opt/arc-monitor/bin/python\n{(_HERE / 'controller.py').read_text('utf-8')}"
_RUNNER: Final = """\
#!/bin/sh
# Does what GitHub's runner does, as far as GitHub sees it: it takes one job, and ends with it.
wget -q -O - --post-data "" "$GITHUB/_simulated/runners/$HOSTNAME/run" &
trap 'kill $!' TERM
wait $!
"""


class Layer:
    """Files of an image, in one archive; everything belongs to root."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._archive = tarfile.open(path, "w", format=tarfile.GNU_FORMAT)  # noqa: SIM115 - closed by `layer`

    def copy(self, source: Path, target: str) -> None:
        """Copy a file, or a folder without the files that no program needs."""
        self._archive.add(source.resolve(), target.lstrip("/"), filter=_kept)

    def write(self, target: str, content: str | bytes, mode: int = 0o644) -> None:
        """Write a file."""
        data = content.encode() if isinstance(content, str) else content
        entry = tarfile.TarInfo(target.lstrip("/"))
        entry.size, entry.mode = len(data), mode
        self._archive.addfile(entry, io.BytesIO(data))

    def link(self, target: str, to: str) -> None:
        """Make a symbolic link."""
        entry = tarfile.TarInfo(target.lstrip("/"))
        entry.type, entry.linkname = tarfile.SYMTYPE, to
        self._archive.addfile(entry)

    def close(self) -> None:
        """Write the end of the archive."""
        self._archive.close()


def _kept(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return None if _LEFT_OUT.search(f"/{entry.name}") else entry


@contextmanager
def layer(path: Path) -> Iterator[Layer]:
    """Create a layer, which is complete when the block ends."""
    made = Layer(path)
    try:
        yield made
    finally:
        made.close()


@dataclass(frozen=True)
class Image:
    """One image.

    Attributes:
        name: what pods call it.
        layers: archives of files, lowest first.
        config: entry point, environment and the like, as in an image's configuration.
    """

    name: str
    layers: Sequence[Path]
    config: dict[str, Any]


def archive_of(images: Sequence[Image], path: Path) -> Path:
    """Write images into one archive, as `docker save` does; return its path."""
    layers = {each: _digest(each) for each in {each: None for image in images for each in image.layers}}
    manifest = []
    with layer(path) as archive:
        for image in images:
            about = {"architecture": _architecture(), "os": "linux", "config": image.config}
            files = {"type": "layers", "diff_ids": [f"sha256:{layers[each]}" for each in image.layers]}
            content = json.dumps({**about, "rootfs": files}).encode()
            config = f"{hashlib.sha256(content).hexdigest()}.json"
            archive.write(config, content)
            names = [each.name for each in image.layers]
            manifest.append({"Config": config, "RepoTags": [image.name], "Layers": names})
        archive.write("manifest.json", json.dumps(manifest))
        for each in layers:
            archive.copy(each, each.name)
    return path


def _digest(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _architecture() -> str:
    machine = subprocess.run(["uname", "-m"], capture_output=True, text=True, check=True).stdout.strip()
    return {"x86_64": "amd64", "aarch64": "arm64"}.get(machine, machine)


def write_images(folder: Path, controller: str, url: str) -> Path:
    """Write every image of the cluster into one archive; return its path.

    Args:
        folder: the output folder.
        controller: name of the image of ARC's controller and listeners.
        url: where runners reach the simulated GitHub.
    """
    with layer(folder / "busybox.tar") as busybox:
        _busybox(busybox)
    with layer(folder / "python.tar") as python:
        _python(python)
    with layer(folder / "product.tar") as product:
        _product(product, folder)
    with layer(folder / "arc.tar") as arc:
        arc.write("/manager", _MANAGER, 0o755)
        arc.copy(scaleset_programs() / "listener", "/ghalistener")
    with layer(folder / "runner.tar") as runner:
        runner.write("/home/runner/run.sh", _RUNNER, 0o755)
    program, settings = [busybox.path, python.path, product.path], _configuration()
    images = (
        Image(BUSYBOX, [busybox.path], {"Env": ["PATH=/bin"], "Entrypoint": ["/bin/sleep", "2147483647"]}),
        Image(PRODUCT, program, settings),
        Image(controller, [*program, arc.path], settings),
        Image(RUNNER, [busybox.path, runner.path], {"Env": ["PATH=/bin", f"GITHUB={url}"]}),
    )
    return archive_of(images, folder / "images.tar")


def _busybox(made: Layer) -> None:
    program = Path("/bin/busybox")
    made.copy(program, str(program))
    _libraries(made, [program])
    for name in subprocess.run(["/bin/busybox", "--list"], capture_output=True, text=True, check=True).stdout.split():
        if name != "busybox":
            made.link(f"/bin/{name}", "busybox")


def _python(made: Layer) -> None:
    """Add the Python that runs this, the packages that the product is locked to, and the C libraries of both."""
    program, library = Path(sys.executable).resolve(), Path(sysconfig.get_path("stdlib"))
    made.copy(program, str(program))
    made.copy(library, str(library))
    made.link("/opt/arc-monitor/bin/python", str(program))
    libraries = [program, *library.glob("lib-dynload/*.so")]
    for name in pins("otel"):
        for file in _files(name):
            source = Path(str(file.locate()))
            if ".." in file.parts or not source.is_file():
                continue
            made.copy(source, f"{_PACKAGES}/{file}")
            libraries += [source] if ".so" in source.suffixes else []
            cached = Path(importlib.util.cache_from_source(str(source)))
            if source.suffix == ".py" and cached.is_file():
                made.copy(cached, f"{_PACKAGES}/{file.parent}/__pycache__/{cached.name}")
    _libraries(made, libraries)


def _libraries(made: Layer, programs: Sequence[Path]) -> None:
    """Add the C libraries that programs and extension modules load; a static program needs none."""
    output = subprocess.run(["ldd", *map(str, programs)], capture_output=True, text=True, check=False).stdout
    for each in sorted(set(_LIBRARY.findall(output))):
        if not each.startswith(sys.prefix):
            made.copy(Path(each), each)


def _files(name: str) -> list[importlib.metadata.PackagePath]:
    """Return the files of an installed package; none if it is locked only for other platforms."""
    try:
        return importlib.metadata.files(name) or []
    except importlib.metadata.PackageNotFoundError:
        return []


def _product(made: Layer, folder: Path) -> None:
    """Add the product as pip installs it, compiled, and its command."""
    where = folder / "product"
    options = ("--no-build-isolation", "--no-deps", "--no-index", "--compile", "--quiet", "--target", str(where))
    subprocess.run([sys.executable, "-m", "pip", "install", *options, str(ROOT)], check=True)
    made.copy(where, _PACKAGES)
    command = "import sys\nfrom monitor.cli.main import main\nsys.exit(main())\n"
    made.write("/opt/arc-monitor/bin/arc-monitor", f"#!/opt/arc-monitor/bin/python\n{command}", 0o755)


def _configuration() -> dict[str, Any]:
    """Return the container configuration from the Dockerfile."""
    found = instructions()
    last = found[max(at for at, (name, _) in enumerate(found) if name == "FROM") :]
    environ = [part.replace("$PATH", "/bin") for name, value in last if name == "ENV" for part in value.split()]
    return {
        "Env": [*environ, f"PYTHONPATH={_PACKAGES}"],
        "User": only("USER"),
        "WorkingDir": next(value for name, value in last if name == "WORKDIR"),
        "Entrypoint": words(only("ENTRYPOINT")),
        "Cmd": words(only("CMD")),
    }
