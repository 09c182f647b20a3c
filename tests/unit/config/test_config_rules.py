"""Rules that span keys: each is broken alone, and is reported at the place to fix."""

import pytest
from support.config.samples import MINIMAL, SOURCE, changed, problems

from monitor.config import advise, parse
from monitor.config.problems import MOST_ALIKE
from monitor.model.fleet import Mode

LINUX = "  linux:\n"
AUTO = changed(LINUX, "  linux:\n    mode: auto\n")
SECOND = "      - {cluster: us, runner_group: arc-us}\n"
ALSO = "in runner group 'arc-eu' is already used by pools.linux.members[0]."
CONFLICT = f"{ALSO} GitHub allows one session per runner group and name, so one listener will always be rejected"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (
            changed("https://github.com/acme", "https://github.com/acme/web"),
            "2:15: github.acme.url: this is a repository URL (acme/web). Repositories don't have runner groups",
        ),
        (
            changed("https://github.com/acme", "'https://github.com/${ORG}'"),
            "2:15: github.acme.url: variables are not expanded; replace $ORG with its value",
        ),
        (changed("token_file: token", "token_file: $HOME/token"), "replace $HOME with its value"),
        (changed("token_file: token", "token_file: $(HOME)/token"), "replace $HOME with its value"),
        (
            changed("https://github.com/acme", "github.com/acme"),
            "is not a valid URL; expected one like https://github.com/my-org",
        ),
        (changed("https://github.com/acme", "https://ghes.example:x/acme"), "expected a URL such as"),
        (changed("https://github.com/acme", "http://ghes.example/acme"), "expected an https URL; http would send"),
        (
            changed("https://github.com/acme", "https://ghes.example/api/v3"),
            "points to the REST API; use the organization URL https://ghes.example/ORGANIZATION",
        ),
        (
            changed("https://github.com/acme", "https://api.github.com/orgs/acme"),
            "points to the REST API; use the organization URL https://github.com/acme",
        ),
        (
            changed("https://github.com/acme", "https://github.com/organizations/acme/settings/actions"),
            "points to a web page; use the organization URL https://github.com/acme",
        ),
        (changed("https://github.com/acme", "https://u:p@github.com/acme"), "must not contain a username or password"),
        (
            changed("token_file: token", "sentinel_repositories: [web]"),
            "2:3: github.acme: no credentials, which sentinel_repositories needs; set token_file, token_env or app",
        ),
        (
            changed(", token_file: token", "") + "defaults: {mode: propose}\n",
            "no credentials, which propose mode needs",
        ),
        (
            changed("token_file: token", "token_file: token, token_env: T"),
            "2:59: github.acme.token_env: only one type of credentials is allowed, found token_file and token_env",
        ),
        (
            changed("clusters:\n", "  acme2: {url: https://GitHub.com/ACME, token_env: T}\nclusters:\n").replace(
                LINUX, "  linux:\n    github: acme\n"
            ),
            "3:16: github.acme2.url: connection 'acme' already points to this organization",
        ),
        (
            changed("clusters:\n", "  other: {url: https://github.com/other, token_env: T}\nclusters:\n"),
            "8:3: pools.linux.github: missing key; expected one of acme, other",
        ),
        (
            changed("token_file: token", "token_file: token, sentinel_repositories: [a, other/web]"),
            "github.acme.sentinel_repositories[1]: 'other/web' doesn't belong to organization 'acme'",
        ),
        (
            changed(LINUX, "  linux:\n    canary_repositories: [other/web]\n"),
            "pools.linux.canary_repositories[0]: 'other/web' doesn't belong to organization 'acme'",
        ),
        (
            changed("{context: us}", "{context: us, in_cluster: true}"),
            "5:8: clusters.us.context: can't be combined with in_cluster",
        ),
        (changed("{context: us}", "{context: eu}"), "5:3: clusters.us: same kubeconfig and context as cluster 'eu'"),
        (
            changed(LINUX, "  linux:\n    github: acmee\n"),
            "8:13: pools.linux.github: unknown connection 'acmee'; did you mean 'acme'?",
        ),
        (
            changed("cluster: us", "cluster: uss"),
            "10:19: pools.linux.members[1].cluster: unknown cluster 'uss'; did you mean 'us'?",
        ),
        (changed("cluster: us", "cluster: xy-z"), "unknown cluster 'xy-z'; expected eu or us"),
        (
            changed("cluster: us", "cluster: eu"),
            "10:19: pools.linux.members[1].cluster: the pool already has a member in 'eu'",
        ),
        (
            MINIMAL[: MINIMAL.index("    members")] + "    members: []\n",
            "8:14: pools.linux.members: expected at least one entry",
        ),
        (
            changed("arc-us}", "arc-eu}"),
            f"10:9: pools.linux.members[1]: scale set 'linux' {CONFLICT}",
        ),
        (
            MINIMAL + "  other:\n    members: [{cluster: us, runner_group: arc-eu, scale_set: LINUX}]\n",
            f"12:15: pools.other.members[0]: scale set 'LINUX' {CONFLICT}",
        ),
        (
            MINIMAL + "  other:\n    members: [{cluster: eu, runner_group: arc-eu, scale_set: linux}]\n",
            f"12:15: pools.other.members[0]: scale set 'linux' {ALSO} A scale set can only belong to one pool",
        ),
        (
            MINIMAL + "  other:\n    members: [{cluster: us, runner_group: ARC-us}]\n",
            "pools.other.members[0].runner_group: 'ARC-us' is spelled 'arc-us' in pools.linux.members[1]",
        ),
        (MINIMAL.replace("  linux:", "  eu:"), "pools.eu: a cluster has the same name, so commands would be ambiguous"),
        (changed("  us: {", "  us: {region: eu, "), "clusters.us.region: 'eu' is also a cluster"),
        (
            changed("{context: eu}", "{context: eu, region: west}").replace(
                "{context: us}", "{context: us, region: West}"
            ),
            "5:29: clusters.us.region: 'West' is spelled 'west' in clusters.eu; use the same spelling",
        ),
        (MINIMAL + "timing: {poll: 1ms}\n", "timing.poll: expected at least 100ms, found '1ms'; for minutes, use m"),
        (changed(SECOND, "", AUTO), "8:11: pools.linux.mode: auto mode requires at least two members"),
        (
            AUTO.replace("-eu}", "-eu, eligible: false}").replace("-us}", "-us, eligible: false}"),
            "pools.linux.mode: auto mode requires an eligible member",
        ),
        (
            changed("arc-us}", "arc-eu, scale_set: linux-us}", AUTO),
            (
                "pools.linux.members[1].runner_group: runner group 'arc-eu' is also used in 'eu'. Members of one group"
                " open"
            ),
        ),
        (
            MINIMAL + "timing: {poll: 45s}\n",
            "11:16: timing.poll: the lease (1m) is shorter than poll + 2 x request_timeout (45s + 2 x 10s = 1m5s)",
        ),
        (
            MINIMAL + "timing: {poll: 15s, lease: 34s}\n",
            "11:28: timing.lease: the lease (34s) is shorter than poll + 2 x request_timeout (15s + 2 x 10s = 35s)",
        ),
        (MINIMAL + "timing: {freshness: 15s}\n", "timing.freshness: freshness (15s) must be longer than poll (15s)"),
    ],
)
def test_broken_rule_is_reported_once_at_its_position(text: str, expected: str) -> None:
    (problem,) = problems(text)
    assert expected in problem


def test_many_similar_problems_print_the_first_few_and_count_the_rest() -> None:
    clusters = "".join(f"  c{number}: {{context: c{number}}}\n" for number in range(50))
    pools = "".join(f"  p{number}: {{members: [{{cluster: x, runner_group: g}}]}}\n" for number in range(50))
    messages = problems(changed("pools:\n", f"{clusters}pools:\n{pools}") + "logg: {}\n")
    assert len(messages) == MOST_ALIKE + 1
    assert messages[0].endswith(
        "unknown cluster 'x'; expected one of c0, c1, c10, c11, c12, c13, c14, c15, c16, c17 and 42 more"
    )
    assert messages[MOST_ALIKE - 1].endswith(" (30 more like this)")
    assert "logg: unknown key" in messages[MOST_ALIKE]


def test_duplicate_entry_counts_once() -> None:
    text = changed("token_file: token", "token_file: token, sentinel_repositories: [acme/web, web, Web, api]")
    text = changed(LINUX, "  linux:\n    canary_repositories: [c, acme/C]\n", text)
    text = changed("{context: eu}", "{context: eu, runner_namespaces: [arc, arc]}", text)
    settings = parse(text + "alertmanager: {urls: [http://am:9093, http://am:9093/]}\n", SOURCE)
    assert settings.connections["acme"].sentinel_repositories == ("web", "api")
    assert settings.fleet.pools["linux"].canary_repositories == {"acme/c"}
    assert settings.clusters["eu"].runner_namespaces == ("arc",)
    assert settings.alertmanager.urls == ("http://am:9093",)


@pytest.mark.parametrize(
    "text",
    [
        changed(SECOND, ""),
        changed(SECOND, "") + "defaults: {mode: propose}\n",
        MINIMAL + "timing: {poll: 15s, lease: 35s}\n",
        changed("https://github.com/acme", "http://127.0.0.1:8080/acme"),
        changed("https://github.com/acme", "https://acme.ghe.com/acme"),
        changed("arc-us}", "arc-eu, scale_set: linux-us}"),
        MINIMAL + "  other:\n    members: [{cluster: us, runner_group: arc-us, scale_set: big}]\n",
        AUTO,
    ],
)
def test_unusual_valid_settings_are_accepted(text: str) -> None:
    assert parse(text, SOURCE).fleet.members


def test_good_settings_need_no_advice() -> None:
    text = changed("token_file: token", "token_file: token, sentinel_repositories: [web]", AUTO)
    assert advise(parse(changed("mode: auto", "mode: auto\n    canary_repositories: [c]", text), SOURCE)) == ()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (MINIMAL + "timing: {poll: 5s, request_timeout: 8s}\n", "timing.request_timeout: 8s is longer than poll (5s)"),
        (MINIMAL + "timing: {quiet_start: 20s}\n", "timing.quiet_start: 20s is shorter than lease + request_timeout"),
        (
            changed("https://github.com/acme", "https://corp.ghe.com/acme"),
            "status_page.url: https://www.githubstatus.com covers github.com, not corp.ghe.com",
        ),
        (AUTO, "pools.linux: connection 'acme' has no sentinel_repositories"),
        (AUTO, "pools.linux: canary_repositories is not set"),
        (AUTO.replace("{context", "{region: one, context"), "pools.linux: all members are in region 'one'"),
        (AUTO + "defaults: {clear_after: 1m}\n", "clear_after (1m) is shorter than confirm_after (2m)"),
        (
            AUTO + "defaults: {confirm_readings: 20}\n",
            "confirm_after (2m) has no effect, because confirm_readings (20) takes 5m",
        ),
        (changed("arc-us}", "arc-us, eligible: false}", AUTO), "fewer than two members are eligible"),
    ],
)
def test_questionable_settings_get_advice(text: str, expected: str) -> None:
    assert any(expected in sentence for sentence in advise(parse(text, SOURCE)))


def test_a_pool_that_only_watches_gets_no_advice_on_switching() -> None:
    settings = parse(MINIMAL, SOURCE)
    assert settings.fleet.pools["linux"].policy.mode is Mode.OBSERVE
    assert advise(settings) == ()
