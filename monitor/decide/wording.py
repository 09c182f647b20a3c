"""Sentences and names that decisions, refusals and the records of switches share."""

from collections.abc import Sequence
from typing import NamedTuple

from monitor.model.fleet import GateRef
from monitor.model.switch import Fence, Intent, Outcome, Pause, StepAction, SwitchKind
from monitor.model.text import full_stop, kind_name, listed
from monitor.model.verdict import Block, DecisionKind, Health

UNDONE = ", undone by somebody"
"""Stored suffix of a step's name in its record if the step has to be repeated; ``step_label`` rewords it."""

UNRELIABLE_DATA = "arc-monitor's monitoring data is unreliable right now."

_OUTCOMES = {
    None: "is still running",
    Outcome.DONE: "completed",
    Outcome.INCOMPLETE: "ended without confirmation",
    Outcome.ROLLED_BACK: "was rolled back",
    Outcome.ABANDONED: "was abandoned",
}

_HEALTH = {
    Health.HEALTHY: "{} is healthy.",
    Health.DEGRADED: "{} is degraded.",
    Health.FAILED: "{} is unhealthy.",
    Health.BLIND: "The health of {} is unknown.",
}


def with_reason(sentence: str, reason: str) -> str:
    """Return a sentence followed by the reason that an operator gave, if there is one."""
    return f"{sentence} Reason: {full_stop(reason)}" if reason else sentence


def agreeing(names: Sequence[str], singular: str, plural: str) -> str:
    """Return names with the verb that agrees with them: ``a is``, ``a and b are``."""
    return f"{listed([*names])} {singular if len(names) == 1 else plural}"


def switch_state(switch: Intent) -> str:
    """Return a sentence on whether a switch is running, or how it ended."""
    state = _OUTCOMES[switch.outcome]
    if switch.kind is SwitchKind.DRILL and switch.outcome is Outcome.INCOMPLETE:
        state = "was inconclusive"
    return f"{kind_name(switch.kind)} {switch.id} {state}."


def step_label(name: str) -> str:
    """Return the stored name of a step as it is displayed."""
    action, _, subject = name.removesuffix(UNDONE).partition(" ")
    verbs: dict[str, str] = {StepAction.SHUT: "close", StepAction.VERIFY: "wait for a job on"}
    label = f"{verbs.get(action, action)} {subject}".rstrip()
    return f"{label} (reverted externally)" if name.endswith(UNDONE) else label


def health_of(name: str, health: Health) -> str:
    """Return a sentence on the health of a cluster, a scale set or GitHub."""
    return _HEALTH[health].format(name)


def not_ready(name: str, why: str) -> str:
    """Return the message that a cluster or scale set is not ready.

    ``why`` is the failed check, or empty if there is no data.
    """
    return f"{name} is not ready: {full_stop(why)}" if why else f"There is no data for {name} yet."


def paused_by(pause: Pause) -> str:
    """Return who paused automation, for which pools, and why."""
    return with_reason(f"Automation for {pause.pool or 'all pools'} was paused by {pause.owner}.", pause.reason)


def disabled(name: str, fence: Fence | None) -> str:
    """Return the message that a fenced cluster or scale set can't be used."""
    if fence is not None and fence.kind is SwitchKind.DRAIN:
        return f"{name} is drained."
    return f"{name} is disabled until failback."


def kill_switch_on(reason: str) -> str:
    """Return the message that the kill switch blocks all changes."""
    return f"The kill switch is on: {full_stop(reason)}"


def store_unwritable(error: object) -> str:
    """Return the message that nothing can start because the store rejects writes."""
    return f"Can't write to the state store: {full_stop(error)}"


def still_running(switch: Intent, pool: str) -> str:
    """Return the message that a pool has a running switch."""
    return f"{kind_name(switch.kind)} {switch.id} is still running for {pool}."


def gate_unreadable(gate: GateRef) -> str:
    """Return the message that a gate's state is unknown."""
    return f"Can't read the current state of {gate} from GitHub."


def not_adopted(pool: str) -> str:
    """Return the message that a pool has no desired state yet."""
    return f"arc-monitor hasn't read the gates of {pool} yet. Try again in a minute."


class ActionWords(NamedTuple):
    """The forms in which a decision names its action.

    Attributes:
        noun: subject of a sentence, such as ``Failover of linux``.
        ongoing: a sentence without its full stop, such as ``Failing over linux``.
    """

    noun: str
    ongoing: str


def decision_sentence(action: ActionWords, kind: DecisionKind, reason: str, blocks: Sequence[Block]) -> str:
    """Return one sentence on the action, followed by its reason or by the first block."""
    match kind:
        case DecisionKind.SWITCH:
            return f"{action.ongoing}. {full_stop(reason)}"
        case DecisionKind.PROPOSE:
            return f"{action.noun} needs approval. {full_stop(reason)}"
        case DecisionKind.ALERT:
            return f"{action.noun} is recommended, but observe mode makes no changes. {full_stop(reason)}"
        case _:
            return f"{action.noun} is on hold. {blocks[0].sentence}"
