"""The style rules that a program can check: no unidiomatic words, and no overlong sentences."""

import re
from collections.abc import Iterable, Iterator

from monitor.model.text import is_command

LONGEST = 30
"""Words in a sentence. About 20 is the aim."""

AVOIDED = re.compile(
    r"(?<![\w/-])("
    r"nobody|somebody|whoever|whom|(?<!can't )(?<!cannot )tells?|told|mend(s|ed)?|unwell|sick|lately|spells?|astray"
    r"|strangers?|in vain|last words|deaths?|dying|(is|are) well|not known|shuts|shut(?! down)|dark|blind"
    r"|does not answer|takes jobs|waits? for long|working hours|as desired"
    r")(?![\w/-])|^Over:",
    re.IGNORECASE,
)

_VERBATIM = re.compile(r"failed to (create actions|get message).*|`[^`]*`|\"[^\"]*\"")
"""A listener's log line, code and quoted text."""
_END = re.compile(r"(?<=[.!?])\s+| \| ")


def sentences(texts: Iterable[str]) -> Iterator[str]:
    """Split texts into sentences, and leave out commands."""
    for text in texts:
        for line in text.splitlines():
            prose = line.strip(" -#|$>*")
            if not is_command(prose):
                yield from (sentence for sentence in _END.split(prose) if " " in sentence)


def own_words(sentence: str) -> str:
    """Return the sentence with a placeholder for each piece of code or quoted text."""
    return _VERBATIM.sub("X", sentence)


def violations(texts: Iterable[str]) -> list[str]:
    """Return each sentence that breaks a rule, with the rule."""
    found = set()
    for sentence in sentences(texts):
        own = own_words(sentence)
        if avoided := AVOIDED.search(own):
            found.add(f"{avoided[0]!r} in: {sentence}")
        if (words := len(own.split())) > LONGEST:
            found.add(f"{words} words in: {sentence}")
    return sorted(found)
