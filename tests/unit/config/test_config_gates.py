"""The configuration that each gate strategy requires, and the resulting gates."""

import pytest
from support.config.samples import MINIMAL, SOURCE, changed, problems

from monitor.config import advise, parse
from monitor.config.rendering import show
from monitor.model.fleet import GateRef, GateStrategy, Pool

LINUX = "  linux:\n"
MOVE = changed(
    LINUX,
    "  linux:\n    gate: scale-set-group\n    parking_group: arc-parked\n",
    changed("token_file: token}", "token_file: token, actions_service: true}"),
)
VARIABLE = """\
github:
  acme: {url: https://github.com/acme, token_file: token}
clusters:
  eu: {context: eu}
  us: {context: us}
pools:
  linux:
    gate: runs-on-variable
    variable: LINUX_RUNNER
    members:
      - {cluster: eu, scale_set: linux-eu}
      - {cluster: us, scale_set: linux-us}
"""
ENTERPRISE = changed("https://github.com/acme", "https://github.com/enterprises/globex")
ACCESS, MOVES, VALUES = GateStrategy


def pool(text: str) -> Pool:
    return parse(text, SOURCE).fleet.pools["linux"]


@pytest.mark.parametrize(
    ("text", "gate", "name"),
    [
        (MINIMAL, GateRef(ACCESS, "acme", "acme", "arc-eu"), "acme/arc-eu"),
        (ENTERPRISE, GateRef(ACCESS, "acme", "globex", "arc-eu", enterprise=True), "globex/arc-eu"),
        (MOVE, GateRef(MOVES, "acme", "acme", "arc-eu", "linux", "arc-parked"), "acme/arc-eu/linux"),
        (
            changed("runner_group: arc-eu", "runner_group: arc-eu, parking_group: eu-parked", MOVE),
            GateRef(MOVES, "acme", "acme", "arc-eu", "linux", "eu-parked"),
            "acme/arc-eu/linux",
        ),
        (
            VARIABLE,
            GateRef(VALUES, "acme", "acme", "Default", "linux-eu", variable="LINUX_RUNNER"),
            "acme variable LINUX_RUNNER=linux-eu",
        ),
        (
            changed("com/acme", "com/acme/web", VARIABLE),
            GateRef(VALUES, "acme", "acme", "Default", "linux-eu", variable="LINUX_RUNNER", repository="web"),
            "acme/web variable LINUX_RUNNER=linux-eu",
        ),
    ],
)
def test_gate_is_identified_by_the_object_that_its_strategy_changes(text: str, gate: GateRef, name: str) -> None:
    if text is MOVE:
        text = changed("runner_group: arc-us", "runner_group: arc-us, parking_group: us-parked", text)
    assert (pool(text).member("eu").gate, str(gate)) == (gate, name)
    settings = parse(text, SOURCE)
    assert parse(show(settings), SOURCE) == settings


def test_only_members_of_one_variable_exclude_each_other() -> None:
    eu, us = (member.gate for member in pool(VARIABLE).members)
    assert eu.rivals(us)
    assert us.rivals(eu)
    assert not eu.rivals(eu)
    one, other = (member.gate for member in pool(MINIMAL).members)
    assert not one.rivals(other)


def test_canaries_of_an_enterprise_are_organisations() -> None:
    text = changed(LINUX, "  linux:\n    canary_organizations: [acme-canary]\n", ENTERPRISE)
    assert pool(text).canary_repositories == {"acme-canary"}


def test_only_a_connection_with_variables_needs_permission_to_write_them() -> None:
    assert [parse(text, SOURCE).connections["acme"].variables for text in (MINIMAL, MOVE_OK, VARIABLE)] == [
        False,
        False,
        True,
    ]


HOSTED = changed("    members", "    last_resort: ubuntu-latest\n    members", VARIABLE)


def test_last_resort_is_a_switch_target_but_not_a_member() -> None:
    text = changed("ubuntu-latest\n", "ubuntu-latest\n    last_resort_cost: $0.006 a minute\n", HOSTED)
    linux = pool(text)
    assert [member.cluster for member in linux.members] == ["eu", "us"]
    assert linux.last_resort is not None
    assert linux.last_resort.gate.rivals(linux.members[0].gate)
    assert linux.hosted == "GitHub-hosted runners (ubuntu-latest, $0.006 a minute)"
    assert pool(HOSTED).hosted == "GitHub-hosted runners (ubuntu-latest, per-minute charges may apply)"
    settings = parse(text, SOURCE)
    assert parse(show(settings), SOURCE) == settings
    assert pool(VARIABLE).places == pool(VARIABLE).members


def test_advice_asks_for_nothing_that_a_variable_does_not_need() -> None:
    watched = changed("token_file: token", "token_file: token, sentinel_repositories: [web]", HOSTED)
    text = changed("    variable", "    mode: auto\n    variable", watched)
    assert advise(parse(text, SOURCE)) == ()
    alone = changed("      - {cluster: us, scale_set: linux-us}\n", "", text)
    assert advise(parse(alone, SOURCE)) == ()


MOVE_OK = changed("runner_group: arc-us", "runner_group: arc-us, parking_group: us-parked", MOVE)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (
            changed("com/acme", "com/acme/web"),
            "2:15: github.acme.url: this is a repository URL (acme/web). Repositories don't have runner groups",
        ),
        (
            changed("com/acme", "com/enterprises/acme", VARIABLE),
            "pools.linux.gate: enterprises don't have Actions variables",
        ),
        (
            changed(", actions_service: true", "", MOVE_OK),
            "pools.linux.gate: scale-set-group requires the Actions service; set github.acme.",
        ),
        (
            changed("    parking_group: arc-parked\n", "", MOVE_OK),
            "pools.linux.members[0]: gate: scale-set-group requires a parking_group",
        ),
        (
            MOVE,
            "pools.linux.members[1]: pools.linux.members[0] also parks 'linux' in 'arc-parked', but",
        ),
        (
            changed("us-parked", "ARC-eu", MOVE_OK),
            "pools.linux.members[1].parking_group: parking group 'ARC-eu' is already the runner group of pools.",
        ),
        (
            changed(LINUX, "  linux:\n    parking_group: parked\n"),
            (
                "8:5: pools.linux.parking_group: only valid with gate: scale-set-group, but this pool uses"
                " runner-group-access"
            ),
        ),
        (
            changed("runner_group: arc-eu", "runner_group: arc-eu, parking_group: p"),
            "pools.linux.members[0].parking_group: only valid with gate: scale-set-group",
        ),
        (
            changed(LINUX, "  linux:\n    variable: X\n"),
            "8:5: pools.linux.variable: only valid with gate: runs-on-variable, but this pool uses runner-group-access",
        ),
        (changed("runner_group: arc-us", "scale_set: linux"), "pools.linux.members[1].runner_group: missing key"),
        (
            changed("    variable: LINUX_RUNNER\n", "", VARIABLE),
            "7:3: pools.linux: gate: runs-on-variable requires the 'variable' key",
        ),
        (
            changed("LINUX_RUNNER", "linux-runner", VARIABLE),
            (
                "pools.linux.variable: expected a variable name (uppercase letters, digits and '_', not starting with"
                " GITHUB_)"
            ),
        ),
        (changed("LINUX_RUNNER", "GITHUB_RUNNER", VARIABLE), "pools.linux.variable: expected a variable name"),
        (
            changed("linux-us", "LINUX-eu", VARIABLE),
            "pools.linux.members[1]: scale set 'LINUX-eu' is already used by pools.linux.members[0], so the variable",
        ),
        (
            changed("    variable", "    serve: all\n    variable", VARIABLE),
            "can only point to one scale set at a time",
        ),
        (
            changed("    variable", "    order: fence-first\n    variable", VARIABLE),
            "a single variable update opens one member and closes the other",
        ),
        (
            changed("    variable", "    canary_repositories: [canary]\n    variable", VARIABLE),
            "pools.linux.canary_repositories: not needed with gate: runs-on-variable",
        ),
        (
            changed("cluster: eu,", "cluster: eu, runner_group: arc,", changed("com/acme", "com/acme/web", VARIABLE)),
            "pools.linux.members[0].runner_group: repository scale sets don't have runner groups",
        ),
        (
            changed(LINUX, "  linux:\n    last_resort: ubuntu-latest\n"),
            "8:5: pools.linux.last_resort: only valid with gate: runs-on-variable. With runner-group-access, runs-on",
        ),
        (
            changed("    gate:", "    last_resort: ubuntu-latest\n    gate:", MOVE_OK),
            "pools.linux.last_resort: only valid with gate: runs-on-variable. With scale-set-group",
        ),
        (
            changed("ubuntu-latest", "linux-EU", HOSTED),
            "pools.linux.last_resort: 'linux-EU' is one of the pool's scale sets",
        ),
        (changed("ubuntu-latest", "'[a, b]'", HOSTED), "pools.linux.last_resort: expected a single runs-on label"),
        (
            changed("github.com", "ghes.example", HOSTED),
            "pools.linux.last_resort: ghes.example is a GitHub Enterprise Server, which has no GitHub-hosted runners",
        ),
        (
            changed("last_resort: ubuntu-latest", "last_resort_cost: little", HOSTED),
            "pools.linux.last_resort_cost: only valid together with last_resort",
        ),
        (
            changed("clusters:\n", "clusters:\n  github-hosted: {context: x}\n", HOSTED),
            "clusters.github-hosted: 'github-hosted' is reserved for the last_resort of pool 'linux'",
        ),
        (
            VARIABLE + VARIABLE[VARIABLE.index(LINUX) :].replace("linux:", "other:").replace("linux-", "other-"),
            "pools.other.variable: 'LINUX_RUNNER' is already used by pool 'linux'",
        ),
        (
            changed(LINUX, "  linux:\n    canary_repositories: [web]\n    canary_workflow: canary/try.yaml@main\n"),
            "pools.linux.canary_workflow: 'canary' is not in the pool's canary_repositories",
        ),
        (
            changed(LINUX, "  linux:\n    canary_repositories: [canary]\n    canary_workflow: canary/try.yaml\n"),
            "pools.linux.canary_workflow: expected REPOSITORY/FILE@REF such as canary/try-runner.yaml@main",
        ),
        (
            changed(LINUX, "  linux:\n    canary_repositories: [canary]\n", ENTERPRISE),
            "pools.linux.canary_repositories: enterprise runner groups grant access to organizations",
        ),
        (
            changed(LINUX, "  linux:\n    canary_organizations: [canary]\n"),
            "pools.linux.canary_organizations: only valid with an enterprise URL",
        ),
        (
            changed("token_file: token", "token_file: token, sentinel_repositories: [web]", ENTERPRISE),
            "github.acme.sentinel_repositories[0]: 'web' is missing the organization; expected owner/name",
        ),
        (
            changed("token_file: token", "app: {id: a, installation: 1, private_key_file: k}", ENTERPRISE),
            "github.acme.app: GitHub Apps can't manage enterprise runners",
        ),
    ],
)
def test_broken_rule_is_reported_once_at_its_position(text: str, expected: str) -> None:
    (problem,) = problems(text)
    assert expected in problem
