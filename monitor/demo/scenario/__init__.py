"""Scenario files: a fleet, a timeline of faults, expected findings and decisions, and what must not happen.

``read`` and ``library`` load them, ``Judge`` compares the daemon's status with one, and ``demo.scenario_player``
plays one for ``arc-monitor demo``. The tests play all of them in simulated time.
"""

from monitor.demo.scenario.expectations import Judge, Milestone
from monitor.demo.scenario.schema import BadScenario, Scenario, library, named, read

__all__ = ["BadScenario", "Judge", "Milestone", "Scenario", "library", "named", "read"]
