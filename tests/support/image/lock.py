"""What the hashed requirements pin."""

import re
from typing import Final

from support.paths import ROOT

FOLDER: Final = ROOT / "requirements"
LOCKS: Final = sorted(path.stem for path in FOLDER.glob("*.txt"))
_PIN = re.compile(r"^([\w.-]+)(?:\[([\w,.-]+)\])?==([^ ;\\]+)", re.MULTILINE)


def text(lock: str) -> str:
    """A lock by its name, as in ``run``."""
    return (FOLDER / f"{lock}.txt").read_text("utf-8")


def pins(lock: str) -> dict[str, str]:
    """Versions by package."""
    return {name: version for name, _, version in _PIN.findall(text(lock))}


def extras(lock: str) -> set[tuple[str, str]]:
    """Packages with each extra that is asked of them."""
    return {(name, extra) for name, extras, _ in _PIN.findall(text(lock)) for extra in extras.split(",") if extra}
