"""Escape text for Slack, and fit it into a message."""

import re

LONGEST = 4000
"""Bytes of a message after escaping. Slack splits a longer post, and ``chat.update`` refuses a longer text."""

_COMMAND = re.compile(r"(`[^`\n]+`)")


def fitted(text: str, room: int) -> str:
    """Return the text escaped and at most ``room`` bytes long. Sentences are shortened; a command is never cut."""
    if size(escaped(text)) <= room:
        return escaped(text)
    parts = _COMMAND.split(text)
    kept = [""] * len(parts)
    # Commands have odd indexes and get space first; long sentences get the space that short ones don't use.
    for index in range(1, len(parts), 2):
        if size(escaped(parts[index])) <= room:
            kept[index] = escaped(parts[index])
            room -= size(kept[index])
    sentences = sorted(range(0, len(parts), 2), key=lambda index: len(parts[index]))
    for done, index in enumerate(sentences):
        kept[index] = shortened(parts[index], room // (len(sentences) - done))
        room -= size(kept[index])
    return "".join(kept)


def shortened(text: str, room: int) -> str:
    """Return the text escaped and at most ``room`` bytes long, without its middle if necessary."""
    shown, keep = escaped(text), min(len(text), room) // 2
    while size(shown) > room:
        shown = escaped(f"{text[:keep]} ... {text[-keep:]}") if keep else ""
        keep = keep * 9 // 10
    return shown


def size(text: str) -> int:
    """Return the length of a text in bytes."""
    return len(text.encode("utf-8", "replace"))


def escaped(text: str) -> str:
    """Escape Slack's three special characters, so that untrusted text can't create mentions or links."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
