"""Decide for each pool what will happen, from assessment, stored state, policy and time. Pure.

Every condition for an automatic change belongs here, as a named block that the operator can see.
"""

from monitor.decide.decide import decide
from monitor.decide.situation import Situation

__all__ = ["Situation", "decide"]
