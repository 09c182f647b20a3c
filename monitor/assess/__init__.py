"""Turn observations into service states, findings and verdicts. Pure.

A new cause belongs here, as a rule in ``rules``. Whether the daemon acts on it is up to ``monitor.decide``.
"""

from monitor.assess.assess import assess, view_of
from monitor.assess.gates import scope
from monitor.assess.memory import Memory, suspects
from monitor.assess.registry import RULES
from monitor.assess.rule import Rule

__all__ = ["RULES", "Memory", "Rule", "assess", "scope", "suspects", "view_of"]
