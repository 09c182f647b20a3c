"""Install the Kubernetes binaries that the tests run against into the user's cache. Run by `make kube`.

They come from conda-forge if micromamba is on PATH, and are built from source otherwise. etcd is never taken from
conda-forge, whose release is too old. If KUBEBUILDER_ASSETS names a folder with kube-apiserver and etcd, nothing is
installed. The tests find the binaries with `folder()`.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

MODULE = Path(__file__).resolve().parent
"""Folder of the Go module that requires Kubernetes, etcd and Helm: what they share is compiled once."""

BINARIES = ("kube-apiserver", "etcd")
NODE_BINARIES = ("kubelet", "kube-controller-manager", "kube-scheduler")
"""What a cluster with a node needs besides."""
PACKAGED = "v1.34.3"
"""The Kubernetes release that is taken from conda-forge. It may be older than the one in go.mod."""
BUILD = ("-v", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false -l")
"""Options of every build. Without inlining and symbols for debuggers, compiling takes two thirds of the time."""
COLLECT_RARELY = {"GOGC": "800", "GOMEMLIMIT": "2GiB"}
"""Go's compiler spends a fifth of its time on garbage collection unless it may use more memory."""

NEWER_GO = re.compile(r"requires go >= (\S+) \(running go ([^;)]+)")
UNREACHABLE = re.compile(
    r"disabled by GOPROXY|dial tcp|no such host|i/o timeout|connection refused|TLS handshake|: 40[134] |: 50\d "
)
# etcd before 3.5 can't report progress on request. The API server still works, but logs errors all the time.
OLDEST_ETCD = (3, 5)


class Missing(Exception):  # noqa: N818 - it names what is missing, not what went wrong
    """A prerequisite of the build is missing; the message names it and what to install."""


def pinned(module: str, go_mod: Path) -> str:
    """Return the version of a module that a go.mod requires, as in `v1.36.3`."""
    found = re.search(rf"^\s*(?:require )?{re.escape(module)} (v\S+)", go_mod.read_text("utf-8"), re.MULTILINE)
    if found is None:
        raise Missing(f"{go_mod} requires no {module}")
    return found[1]


def version() -> str:
    """Return the Kubernetes release that is built from source, as in `v1.36.3`."""
    return pinned("k8s.io/kubernetes", MODULE / "go.mod")


def folder(environ: Mapping[str, str] = os.environ) -> Path:
    """Return the folder that holds, or will hold, the binaries."""
    if assets := environ.get("KUBEBUILDER_ASSETS"):
        return Path(assets)
    cache = environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "arc-monitor" / "kube" / f"{version()}-or-{PACKAGED}"


def absent(where: Path, names: Sequence[str] = BINARIES) -> list[str]:
    """Return the names of the binaries that the folder does not hold."""
    return [name for name in names if not os.access(where / name, os.X_OK)]


def say(text: str) -> None:
    """Print one line at once, also into a pipe."""
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def ldflags(release: str) -> str:
    """Return linker flags that make the API server report its release at /version, as Kubernetes' own build does."""
    major, minor, _ = release.removeprefix("v").split(".", 2)
    values = {"gitVersion": release, "gitMajor": major, "gitMinor": minor}
    packages = ("k8s.io/component-base/version", "k8s.io/client-go/pkg/version")
    return " ".join(["-s -w", *(f"-X {p}.{key}={value}" for p in packages for key, value in values.items())])


def explain(output: str) -> str:
    """Turn the output of a failed go command into one line that names what is missing."""
    if found := NEWER_GO.search(output):
        return f"missing: Go {found[1]} or later (this is {found[2].strip()}); install it from https://go.dev/dl/"
    last = next((line for line in reversed(output.splitlines()) if line.strip()), "go said nothing")
    if UNREACHABLE.search(output):
        return f"missing: a network, or a Go module proxy (set GOPROXY): {last.strip()}"
    return f"go could not build it: {last.strip()}"


def go(module: Path, *arguments: str, total: int = 0) -> list[str]:
    """Run go in a module's folder, print its progress, and return its output lines."""
    # No C compiler is needed, and any go.work above this checkout is ignored.
    environ = COLLECT_RARELY | os.environ | {"CGO_ENABLED": "0", "GOWORK": "off"}
    lines: list[str] = []
    fetched = compiled = 0
    with subprocess.Popen(
        ["go", *arguments],
        cwd=module,
        env=environ,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        for line in process.stdout or ():
            if line.startswith("go: downloading "):
                fetched += 1
                if fetched % 50 == 0:
                    say(f"  {fetched} modules fetched")
                continue
            lines.append(line)
            compiled += 1
            if total and compiled % 200 == 0:
                say(f"  {compiled} of at most {total} packages compiled")
    if process.returncode:
        raise Missing(explain("".join(lines)))
    return lines


def build(module: Path, programs: Mapping[str, Path], flags: str) -> None:
    """Build programs with one go command; they get their final names only once all are complete.

    Args:
        module: folder of the module that requires their source.
        programs: where each goes, by its package; all into one folder.
        flags: for the linker.
    """
    started = time.monotonic()
    names = ", ".join(target.name for target in programs.values())
    say(f"{names}: fetching modules")
    total = len(go(module, "list", "-deps", *programs))
    say(f"{names}: compiling (from nothing this takes minutes)")
    where = next(iter(programs.values())).parent
    where.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".", dir=where) as half:
        # go names a program after its package, without a version such as /v3.
        go(module, "build", *BUILD, "-ldflags", flags, "-o", f"{half}/", *programs, total=total)
        for package, target in programs.items():
            (Path(half) / re.sub(r"/v\d+$", "", package).rpartition("/")[2]).replace(target)
    say(f"{names}: in {where} ({time.monotonic() - started:.0f}s)")


def install_packaged(package: str, programs: Mapping[str, Path]) -> bool:
    """Install a package from conda-forge and link its programs; return False if they must be built instead.

    Args:
        package: name and version, as in `kubernetes-helm=4.2`.
        programs: the path of each link, by the program's name in the package; all in one folder.
    """
    if shutil.which("micromamba") is None:
        return False
    prefix = next(iter(programs.values())).parent / "conda-forge" / package.replace("=", "-")
    shutil.rmtree(prefix, ignore_errors=True)  # an interrupted run may have left a part
    prefix.parent.mkdir(parents=True, exist_ok=True)
    options = ("--yes", "--quiet", "--override-channels", "--channel", "conda-forge", "--prefix", str(prefix))
    done = subprocess.run(["micromamba", "create", *options, package], capture_output=True, text=True, check=False)
    if done.returncode or absent(prefix / "bin", list(programs)):
        reason = done.stderr.strip().rpartition("\n")[2] or "the package lacks a program"
        say(f"{package}: can't be installed from conda-forge, building it instead: {reason}")
        return False
    for name, link in programs.items():
        link.unlink(missing_ok=True)
        link.symlink_to(prefix / "bin" / name)
    say(f"{package}: installed from conda-forge")
    return True


def installed_etcd() -> Path | None:
    """Return the etcd on PATH, if it is recent enough to serve."""
    path = shutil.which("etcd")
    if path is None:
        return None
    printed = subprocess.run([path, "--version"], capture_output=True, text=True, check=False).stdout
    found = re.search(r"etcd Version: (\d+)\.(\d+)", printed)
    return Path(path) if found and (int(found[1]), int(found[2])) >= OLDEST_ETCD else None


def provide(where: Path) -> None:
    """Install the binaries that are missing from the folder."""
    kubernetes = ("kube-apiserver", *NODE_BINARIES)
    if absent(where, kubernetes):
        # All are replaced together, so that they are of one release.
        install_packaged(f"kubernetes-server={PACKAGED[1:]}", {name: where / name for name in kubernetes})
    lacking = absent(where, BINARIES + NODE_BINARIES)
    if "etcd" in lacking and (etcd := installed_etcd()):
        where.mkdir(parents=True, exist_ok=True)
        (where / "etcd").unlink(missing_ok=True)
        (where / "etcd").symlink_to(etcd)
        say(f"etcd: {etcd} from PATH serves")
        lacking.remove("etcd")
    if lacking and shutil.which("go") is None:
        raise Missing(f"missing: Go, to build {' and '.join(lacking)}; install it from https://go.dev/dl/")
    if "etcd" in lacking:
        build(MODULE, {"go.etcd.io/etcd/server/v3": where / "etcd"}, "-s -w")
        lacking.remove("etcd")
    if lacking:
        build(MODULE, {f"k8s.io/kubernetes/cmd/{name}": where / name for name in lacking}, ldflags(version()))


def provided(work: Callable[[], None], built: str) -> int:
    """Build what is missing, and print the result or what the machine lacks; return the exit code."""
    try:
        work()
    except Missing as missing:
        say(str(missing))
        return 1
    say(built)
    return 0


def main() -> int:
    """Build what is missing; return the exit code."""
    where = folder()
    if not os.environ.get("KUBEBUILDER_ASSETS"):
        return provided(lambda: provide(where), f"etcd and the programs of Kubernetes are in {where}")
    if lacking := absent(where):
        say(f"missing: {' and '.join(lacking)} in KUBEBUILDER_ASSETS={where}; add or unset it")
        return 1
    say(f"kube-apiserver and etcd are in {where}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
