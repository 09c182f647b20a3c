"""Explain a verdict: evidence, causes ruled out, what to do, what comes next, drift and readiness.

``answer`` finds what a name covers; ``text`` and ``page`` format it for people, ``data`` for programs.
"""

from monitor.system.terminal import Line, page
from monitor.terminal.explain.text import Answer, answer, data, text

__all__ = ["Answer", "Line", "answer", "data", "page", "text"]
