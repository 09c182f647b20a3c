"""The order of an incident's timeline."""

from monitor.reports.timeline import Milestone, Stage, ordered


def test_end_follows_the_repair_of_the_same_cycle_and_precedes_later_events():
    repair, end, failback = (
        Milestone(60.0, Stage.REPAIR, "eu-west is healthy"),
        Milestone(60.0, Stage.END, "Resolved"),
        Milestone(65.0, Stage.RETURN, "Failed back"),
    )
    assert ordered([failback, end, repair, end]) == [repair, end, failback]
