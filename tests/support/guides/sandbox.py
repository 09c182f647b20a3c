"""A disposable machine for commands that need root or name public hosts: systemd in its own namespaces.

It starts with this machine's files and keeps changes to them in memory. Its network has no route to the outside.
Processes, mounts, users and services all end with it, also if the test is killed.
"""

import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from support.cluster.node import DIE_WITH_PARENT
from support.guides import build
from support.kube.controlplane import until
from support.paths import ROOT

if TYPE_CHECKING:
    from support.guides.terminal import Guide

TIMEOUT = 120.0
BRIDGE = "172.17.0.1"
NAMESPACES = ("--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup")
UNSHARE = ("unshare", *NAMESPACES, "--fork", "--kill-child", "--mount-proc")
RESTRICTED = ("setpriv", "--bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read")
"""Drops the capabilities that no namespace confines."""

PACKAGES = {
    "/lib/systemd/systemd": "systemd",
    "/usr/share/python-wheels": "python3-venv",
    "/usr/bin/containerd": "containerd runc",
    "/usr/sbin/iptables": "iptables",
    "/usr/bin/openssl": "openssl",
    "/usr/bin/curl": "curl",
    "/usr/bin/jq": "jq",
}
"""Debian's packages that the sandbox takes from this machine, by one of their files."""


def _cgroup() -> Path | None:
    """Return this process's folder in the cgroup v2 hierarchy."""
    own = Path("/proc/self/cgroup").read_text("utf-8").partition("0::/")[2].strip()
    roots = (Path("/sys/fs/cgroup"), Path("/sys/fs/cgroup/unified"))
    return next((root / own for root in roots if (root / "cgroup.controllers").exists()), None)


@cache
def unsupported() -> str | None:
    """Return why this machine can't run a sandbox, whatever is installed; None if it can."""
    if os.getuid() != 0 or shutil.which("unshare") is None:
        return "the sandbox needs root on Linux"
    if (cgroup := _cgroup()) is None or not os.access(cgroup, os.W_OK):
        return "the sandbox needs a writable cgroup v2 hierarchy"
    layers = "lowerdir=/,upperdir=/tmp/a,workdir=/tmp/b"
    script = f"mount -t tmpfs none /tmp && mkdir /tmp/a /tmp/b /tmp/c && mount -t overlay -o {layers} none /tmp/c"
    done = subprocess.run([*UNSHARE, "sh", "-c", script], capture_output=True, text=True, check=False)
    return f"the kernel refuses the sandbox: {done.stderr.strip()}" if done.returncode else build.unavailable()


def missing() -> str | None:
    """Return what to install before tests can use a sandbox; None if nothing is missing."""
    lacking = [package for path, package in PACKAGES.items() if not Path(path).exists()]
    return f"install Debian's packages {' '.join(lacking)}" if lacking else build.missing()


class Sandbox:
    """A running sandbox, in which the guide's commands run as root."""

    def __init__(self, guide: "Guide") -> None:
        self.guide = guide

    def start(self, name: str, command: str, *, ready: str) -> None:
        """Start a service in the working directory, and wait until the command ``ready`` succeeds."""
        self.guide.shell(f"systemd-run --unit {name} --same-dir --setenv PYTHONPATH={ROOT}:{ROOT}/tests {command}")
        self.wait(f"{ready} || ! systemctl --quiet is-active {name}")
        self.guide.shell(f"systemctl is-active {name} || {{ journalctl --unit {name} --lines 40; false; }}")

    def wait(self, command: str) -> str:
        """Repeat a command until it succeeds, and return its output. A failure shows the journal."""
        loop = shlex.quote(f"until {command}; do sleep 0.2; done")
        return self.guide.shell(f"timeout {TIMEOUT} bash -c {loop} || {{ journalctl --lines 40; false; }}")

    def certify(self, path: str, *names: str) -> None:
        """Write a self-signed certificate for names such as ``DNS:example.com`` to PATH.crt, with PATH.key."""
        self.guide.shell(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
            f" -addext subjectAltName={','.join(names)} -keyout {path}.key -out {path}.crt"
        )

    def start_docker(self) -> None:
        """Run Docker's engine. Containers reach the sandbox at ``BRIDGE``."""
        options = f"--bip {BRIDGE}/16 --iptables=false --exec-opt native.cgroupdriver=cgroupfs"
        self.start("engine", f"dockerd {options}", ready="docker info")

    def serve_registry(self, *hosts: str) -> None:
        """Run Docker's registry under these host names, with a certificate that the sandbox trusts."""
        self.certify("/run/registry", *(f"DNS:{host}" for host in hosts))
        self.guide.shell("cp /run/registry.crt /etc/ssl/certs/ca-certificates.crt")
        self.guide.shell(f"echo 127.0.0.1 {' '.join(hosts)} >> /etc/hosts")
        (self.guide.home / "registry.yaml").write_text(
            "version: 0.1\n"
            "storage: {filesystem: {rootdirectory: /var/lib/registry}}\n"
            "http: {addr: '127.0.0.1:443', tls: {certificate: /run/registry.crt, key: /run/registry.key}}\n",
            "utf-8",
        )
        self.start("registry", "docker-registry serve ~/registry.yaml", ready=f"curl -fs https://{hosts[0]}/v2/")


@contextmanager
def _own_cgroup() -> Iterator[Path]:
    cgroup = Path(tempfile.mkdtemp(prefix="arc-monitor-", dir=_cgroup()))
    cgroup.chmod(0o755)

    def remove() -> bool:
        for path, _, _ in os.walk(cgroup, topdown=False):
            with suppress(OSError):
                Path(path).rmdir()
        return not cgroup.exists()

    try:
        yield cgroup
    finally:
        until(remove, "the sandbox's processes have ended", TIMEOUT)


@contextmanager
def booted(guide: "Guide") -> Iterator[Sandbox]:
    """Boot a sandbox that shares the guide's working directory, and run the guide's commands in it."""
    shared = sorted({str(ROOT), sys.prefix, sys.base_prefix, str(build.folder())} - {"/usr", "/usr/local"})
    boot = (str(Path(__file__).with_name("boot.sh")), str(guide.folder), str(build.folder() / "debian"), *shared)
    log = guide.home / "boot.log"
    with _own_cgroup() as cgroup, log.open("wb") as output:
        join = ("sh", "-c", f'echo $$ > {cgroup}/cgroup.procs && exec "$@"', "sh")
        command = [*DIE_WITH_PARENT, *join, *UNSHARE, *RESTRICTED, *boot]
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

        def systemd() -> str | None:
            assert process.poll() is None, log.read_text("utf-8")
            first = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text("utf-8").strip()
            return first if first and Path(f"/proc/{first}/comm").read_text("utf-8") == "systemd\n" else None

        target = ""
        try:
            target = until(systemd, "systemd has started", TIMEOUT)
            guide.enter = ("nsenter", f"--target={target}", *NAMESPACES, *RESTRICTED, "env", "-C", str(guide.folder))
            guide.environ["PATH"] = f"{guide.home}/bin:{build.folder()}:/usr/sbin:/usr/bin:/sbin:/bin"
            sandbox = Sandbox(guide)
            sandbox.wait("systemctl is-active multi-user.target")
            yield sandbox
        finally:
            if target and process.poll() is None:
                os.kill(int(target), signal.SIGKILL)  # unshare reaps it, and then exits
            else:
                process.kill()
            process.wait()
