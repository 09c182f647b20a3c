"""The sentences of the answer about a pool's capacity, for the page and the commands alike."""

from collections.abc import Sequence
from typing import Final

from monitor.model.capacity import HelmValueDoc, MemberLimits, PredictionDoc, RegionLossDoc, Sufficiency, WaitingDoc
from monitor.model.text import count, listed, span
from monitor.replay.queue import Starts
from monitor.replay.starts import quantile

FOR_THE_OBJECTIVE: Final = "to meet the objective with a margin"

_ROBUST_UP_TO: Final = 95
"""The percentage up to which the margin has held for later weeks. For 99 %, they needed up to 1.8 times the limit."""


def for_loss(region: str) -> str:
    """Return why a value is needed, as a clause."""
    return f"to carry all jobs if {region} fails"


def limits_unknown(clusters: Sequence[str]) -> str:
    """Return why there is no advice if the limits of these active clusters are unknown, or if none can take jobs."""
    if clusters:
        return f"No advice, because the scale set's limits in {listed(list(clusters))} couldn't be read."
    return "No advice, because no cluster is active with a maxRunners above 0."


def thin_history(jobs: int, checked: int, seconds: float, fewest_jobs: int, fewest_days: int) -> str:
    """Return why there is no advice if only ``checked`` of the jobs, over so many seconds, show today's settings."""
    needs = f"No advice yet. It takes at least {fewest_jobs} jobs over {fewest_days} days."
    if not jobs:
        return f"{needs} No jobs were recorded in this period."
    if checked == jobs:
        return f"{needs} This period has {count(jobs, 'job')} over {span(seconds)}."
    usable = f"{checked:,} over {span(seconds)}" if checked else "none"
    return (
        f"{needs} Of {count(jobs, 'job')}, {usable} can be used. The others have no queue time from GitHub, ran during "
        "an outage, or ran with other limits or in another cluster."
    )


def _compared(measured: WaitingDoc, replayed: WaitingDoc) -> str:
    return (
        f"A replay of today's settings gives {replayed.job_minutes:,.0f} job-minutes queued and {replayed.on_time:g}% "
        f"on time. The measured values are {measured.job_minutes:,.0f} and {measured.on_time:g}%."
    )


def replay_agrees(measured: WaitingDoc, replayed: WaitingDoc) -> str:
    """Return the result of a check that has passed."""
    return f"The check passed. {_compared(measured, replayed)}"


def replay_differs(measured: WaitingDoc, replayed: WaitingDoc) -> str:
    """Return the result of a check that has failed, with the likely reasons."""
    if replayed.mean < measured.mean:
        why = "Jobs waited for something that it can't see, such as a node quota, an approval or a lower limit."
    else:
        why = "Jobs started sooner than it can explain. The limits may have been higher, or other runners took jobs."
    return f"No advice, because the replay doesn't match what happened. {_compared(measured, replayed)} {why}"


def region_loss(loss: RegionLossDoc, members: Sequence[MemberLimits], within: float, percent: float) -> str:
    """Return whether the clusters that are left are big enough, and whether they ever had so many runners."""
    if loss.verdict == Sufficiency.NO_OTHER_REGION:
        return _second_region(loss, one_cluster=len(members) == 1)
    if not any(member.active for member in members if member.region == loss.region):
        return f"If {loss.region} fails, nothing changes for jobs, because it only has a standby."
    left, several = listed(loss.clusters), len(loss.clusters) > 1
    are, they_need = ("are", "Together they need") if several else ("is", "It needs")
    fails = f"If {loss.region} fails,"
    if loss.verdict == Sufficiency.UNKNOWN:
        needs = f" {they_need} a maxRunners of {loss.needed}." if loss.needed else ""
        return f"{fails} {left} would take the jobs, but the limits there couldn't be read.{needs}"
    today = next((option for option in loss.options if option.current), None)
    limit = "Without a maxRunners" if loss.max_runners is None else f"With a maxRunners of {loss.max_runners}"
    share = f"about {int(today.waiting.on_time)}%" if today else "none"
    result = f"{limit}, {share} of the jobs would start within {span(within)} (objective: {percent:g}%)."
    if percent > _ROBUST_UP_TO:
        result += " One larger burst can break so strict an objective."
    if loss.verdict == Sufficiency.SLOW_STARTS:
        return f"{fails} {left} would miss the objective at any limit, because new runners start too slowly. {result}"
    if loss.verdict == Sufficiency.ENOUGH:
        return f"{fails} {left} {are} big enough. {result} {_ever_had(loss)}"
    size = "only just big enough" if loss.verdict == Sufficiency.TIGHT else "too small"
    return f"{fails} {left} {are} {size}. {result} {they_need} {loss.needed}, with a margin. {_ever_had(loss)}"


def _second_region(loss: RegionLossDoc, *, one_cluster: bool) -> str:
    second = "A second cluster" if one_cluster else f"All clusters are in {loss.region}. A cluster in another region"
    if loss.needed is None:
        return f"{second} would miss the objective at any limit, because new runners start too slowly."
    return f"{second} would need a maxRunners of {loss.needed} to run all jobs alone and meet the objective."


def _ever_had(loss: RegionLossDoc) -> str:
    left, needed = listed(loss.clusters), loss.needed or 0
    if loss.most_seen >= needed:
        return f"In this period, {left} ran up to {count(loss.most_seen, 'job')} at once."
    seen = f"The most seen there at once is {loss.most_seen}." if loss.most_seen else "No job ran there in this period."
    return f"Check that {left} can get nodes for {count(needed, 'runner')}. {seen}"


def higher_limit(options: Sequence[PredictionDoc], needed: int | None) -> str:
    """Return what a higher limit would do; ``options`` begin with today's, and end with the highest."""
    today, best = options[0], options[-1]
    if today.max_runners is None:
        return "There is no maxRunners, so no job waits for a limit."
    saved = today.waiting.job_minutes - best.waiting.job_minutes
    if saved < 0.02 * today.waiting.job_minutes and today.met:
        return f"A maxRunners above {today.max_runners} would save almost no queue time."
    saves = (
        f"A maxRunners of {best.max_runners} would save about {max(0.0, saved):,.0f} of "
        f"{today.waiting.job_minutes:,.0f} job-minutes queued, if there are nodes for it. A higher limit adds almost "
        "no runner hours."
    )
    if today.met:
        return f"The objective is met with a maxRunners of {today.max_runners}. {saves}"
    if needed is None:
        return "No maxRunners meets the objective, because new runners start too slowly."
    return f"The objective is missed with a maxRunners of {today.max_runners}. It needs {needed}. {saves}"


def warm_runners(options: Sequence[PredictionDoc], starts: Starts, *, nodes_seen: bool) -> str:
    """Return whether warm runners are needed, and how long starts take; ``options`` begin with none."""
    with_room = starts.request + starts.container + starts.connect
    times = f"A runner starts in about {span(with_room)}"
    if starts.new_nodes:
        times += f", or in {span(with_room + quantile(map(sum, starts.new_nodes), 0.5))} if it needs a new node"
    if starts.new_nodes and not nodes_seen:
        times += ". These figures are rough, because the size of the nodes is guessed from the queue times"
    enough = next((option for option in options if option.met), None)
    if enough is None:
        return f"Warm runners alone don't meet the objective. {times}."
    if enough.min_runners == 0:
        return f"Warm runners are optional, because the objective is met without them. {times}."
    return f"The objective is met with a minRunners of {enough.min_runners}, but not without warm runners. {times}."


def interruption(values: Sequence[HelmValueDoc], members: Sequence[MemberLimits]) -> str:
    """Return what a change of the limits interrupts (ARC 0.14.2 recreates the listener for either of them)."""
    changed = {value.cluster for value in values}
    affected = [member.cluster for member in members if member.active and (member.cluster in changed or not changed)]
    pause = (
        f"New jobs in {listed(affected)} are queued until it is back."
        if affected
        else "That delays no jobs while the cluster is a standby."
    )
    return (
        f"Changing minRunners or maxRunners restarts the scale set's listener. {pause} With updateStrategy: eventual, "
        "it only comes back once no runner is left, including warm ones."
    )
