"""Parse the repository's Markdown pages into links, anchors and code blocks."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from markdown_it import MarkdownIt
from markdown_it.token import Token
from support.paths import ROOT

DOCS = ROOT / "docs"
PAGES = sorted([*ROOT.glob("*.md"), *DOCS.rglob("*.md"), *(ROOT / "deploy").rglob("*.md")])


@dataclass(frozen=True, slots=True)
class Block:
    """A fenced block: its language, its text, and the line that it begins on."""

    language: str
    text: str
    line: int


@cache
def tokens(page: Path) -> tuple[Token, ...]:
    return tuple(MarkdownIt("commonmark").enable("table").parse(page.read_text(encoding="utf-8")))


def links(page: Path) -> Iterator[str]:
    """Return the targets of the page's links and images, except those on other hosts."""
    for token in tokens(page):
        for inner in token.children or []:
            target = inner.attrGet("href") or inner.attrGet("src")
            if target and not re.match(r"[a-z]+:", str(target)):
                yield str(target)


@cache
def anchors(page: Path) -> frozenset[str]:
    """The anchors of the page's headings, as GitHub and the site make them."""
    found: list[str] = []
    for one, after in zip(tokens(page), tokens(page)[1:], strict=False):
        if one.type == "heading_open":
            words = "".join(child.content for child in after.children or [])
            slug = re.sub(r"[^\w\- ]", "", words.lower()).strip().replace(" ", "-")
            found.append(f"{slug}-{found.count(slug)}" if slug in found else slug)
    return frozenset(found)


def blocks(page: Path, *languages: str) -> list[Block]:
    """The page's fenced blocks in one of the languages."""
    return [
        Block(token.info.strip(), token.content, (token.map or [0])[0] + 2)
        for token in tokens(page)
        if token.type == "fence" and token.info.strip() in languages
    ]


def commands(page: Path) -> Iterator[tuple[int, str]]:
    """Every command that the page shows, with its line: those after a prompt, and all of a shell block without one."""
    for block in blocks(page, "console", "sh", "shell", "bash"):
        lines = block.text.replace("\\\n", "  ").splitlines()
        prompted = block.language == "console"
        for number, line in enumerate(lines):
            if not prompted or line.startswith("$ "):
                yield block.line + number, line.removeprefix("$ ").strip()
