"""Run the story of ``arc-monitor demo`` and the scenario files on a simulated world, served over HTTP on loopback.

The daemon is a separate process with an ordinary configuration, so the demo uses the same code as a real fleet.
"""

from monitor.demo.play import play, show_scenarios

__all__ = ["play", "show_scenarios"]
