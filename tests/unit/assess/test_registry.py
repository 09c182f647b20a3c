"""The registry against the failure catalogue: each scenario's reaction and hints."""

import re

import pytest

from monitor.assess import RULES
from monitor.assess.rule import Rule
from monitor.model.text import is_command
from monitor.model.verdict import Health, Reaction

ALERT, HOLD, PROPOSE = Reaction.ALERT, Reaction.HOLD, Reaction.PROPOSE
MEMBER, CLUSTER, NONE = Reaction.SWITCH_MEMBER, Reaction.SWITCH_CLUSTER, Reaction.NONE

REACTIONS: dict[str, Reaction] = {
    "A1": ALERT, "A2": ALERT, "A3": HOLD, "A4": MEMBER, "A5": HOLD, "A6": ALERT, "A7": HOLD, "A8": ALERT, "A9": ALERT,
    "A11": ALERT, "B1": MEMBER, "B2": MEMBER, "B3": MEMBER, "B4": ALERT, "B6": HOLD, "B8": MEMBER, "B10": MEMBER,
    "C1": ALERT, "C2": MEMBER, "C4": HOLD, "C5": HOLD, "C6": MEMBER, "C7": MEMBER, "C8": HOLD, "C9": ALERT,
    "C11": MEMBER, "C12": MEMBER, "D1": MEMBER, "D3": MEMBER, "D4": MEMBER, "D5": MEMBER, "D6": HOLD, "D7": CLUSTER,
    "D9": MEMBER, "D12": CLUSTER, "D13": NONE, "D15": ALERT, "E1": HOLD, "E2": MEMBER, "E4": MEMBER, "E5": MEMBER,
    "E7": HOLD, "E8": ALERT, "F1": CLUSTER, "F2": HOLD, "F3": HOLD, "F5": HOLD, "F6": HOLD, "F7": ALERT, "F9": ALERT,
    "F10": ALERT, "F13": HOLD,
}  # fmt: skip
"""The strongest reaction allowed for a scenario; one of its rules must be able to request it.

B10, D9 and E5 reach it only with proof of queued jobs; each scenario's file has its actual reaction.
"""

WITHOUT = {
    "B9": "one restart is normal",
    "D8": "one slow pod is no fault of a member",
    "D10": "a member that may never be a target is said so in the configuration",
    "E9": "bound jobs are listed by `stranded` after a switch",
    "E11": "single events of jobs are not believed",
    "F8": "an operator's switchover",
    "F11": "no jobs is no fault",
    "F14": "the lease",
}
"""Scenarios that need no rule, and what covers them instead."""

REPAIRABLE = ("A4", "A6", "A8", "B1", "B2", "B3", "C2", "C11", "D5", "D7", "E2")
"""Scenarios that can be repaired in place: the alert has the exact commands, and the failover comes later."""

_CHANGES = re.compile(r"kubectl .*\b(delete|patch|annotate|rollout restart)\b")


def rules_of(scenario: str) -> list[Rule]:
    return [rule for rule in RULES if scenario in rule.catalogue]


@pytest.mark.parametrize("scenario", REACTIONS)
def test_each_scenario_has_a_rule_with_the_required_reaction(scenario: str) -> None:
    assert REACTIONS[scenario] in {rule.reaction for rule in rules_of(scenario)}


def test_every_scenario_has_rules_or_a_reason_for_none() -> None:
    covered = {one for rule in RULES for one in rule.catalogue}
    assert covered == set(REACTIONS)
    assert covered.isdisjoint(WITHOUT)


@pytest.mark.parametrize("scenario", REPAIRABLE)
def test_repairable_scenarios_include_the_fix_command(scenario: str) -> None:
    hints = [hint for rule in rules_of(scenario) for hint in rule.hints]
    assert any(_CHANGES.search(hint) for hint in hints), hints


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.code)
def test_each_rule_has_evidence_clearing_condition_hints_and_sources(rule: Rule) -> None:
    assert rule.looks_for
    assert rule.evidence_against
    assert rule.hints
    assert rule.sources
    assert not any(re.search(r"delete .*--all\b", hint) for hint in rule.hints), "that aborts every job"


def test_rules_that_alert_before_a_switch_match_the_catalogue() -> None:
    repairable = {rule.code for rule in RULES if rule.repairable}
    assert repairable == {
        "SessionStuck", "ListenerPodMissing", "ListenerSilent", "ScaleSetGone", "ScaleSetOutdated", "Unexplained",
    }  # fmt: skip
    assert all(set(rule.catalogue) & set(REPAIRABLE) and rule.reaction.switches for rule in RULES if rule.repairable)


def test_rules_that_can_fail_over_have_commands() -> None:
    assert [rule.code for rule in RULES if rule.reaction.switches and not any(map(is_command, rule.hints))] == []


def test_codes_and_runbooks_are_unique() -> None:
    assert len({rule.code for rule in RULES}) == len({rule.runbook for rule in RULES}) == len(RULES)
    for rule in RULES:
        assert rule.runbook == re.sub(r"(?<=[a-z])(?=[A-Z])", "-", rule.code.replace("GitHub", "Github")).lower()


def test_names_are_quoted_in_commands_but_not_in_sentences() -> None:
    names = {"context": "prod (eu); touch x", "pool": "linux"}
    hints = (
        "kubectl --context {context} get pods",
        "Look first: arc-monitor explain {pool}",
        "See who owns {context}",
    )
    found = RULES[0].finding("linux@eu", "", (), health=Health.DEGRADED, names=names, hints=hints)
    assert found.hints == (
        "kubectl --context 'prod (eu); touch x' get pods",
        "Look first: arc-monitor explain linux",
        "See who owns prod (eu); touch x",
    )
