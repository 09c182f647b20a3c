"""Rewrite everything that is made from code: ``python -m tools.generate``; ``--check`` only says what is out of step.

What is made: the configuration example, the reference of configuration, commands and API, the tables of metrics,
alerts, findings and phases, a runbook for each fault rule and the index of runbooks, the dashboards, and the API's
description. Alerts, their tests and the alerts' own runbooks are written by hand.
"""

import argparse
import json
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from monitor.assess import RULES, Rule, response
from monitor.assess.rule import filled, names_in
from monitor.assess.service import STATES
from monitor.config import example
from monitor.decide.phases import markdown
from monitor.demo.scenario import Scenario, library, named
from monitor.model.text import is_command
from monitor.model.verdict import Reaction, SubjectKind
from monitor.report.alerts import alert_of_finding
from monitor.report.metrics import FAMILIES, metrics_of
from monitor.web.app import openapi
from tools.alerting import ELSEWHERE, IN_SCENARIOS, IN_SCENES
from tools.chart import chart_files
from tools.dashboards import DASHBOARDS
from tools.dashboards.moments import moment
from tools.permissions import permissions_page
from tools.reference import api_page, commands_page, configuration_page
from tools.rights import rights_page

ROOT = Path(__file__).resolve().parent.parent
RULES_FILE = "alerts/arc-monitor.rules.yaml"
MADE = "<!-- Made by `python -m tools.generate`; change the code that it is made from. -->\n\n"

WHOSE = {
    SubjectKind.MEMBER: "In one pool of one cluster, or in its configuration.",
    SubjectKind.CLUSTER: "In one cluster, or in the network path to it.",
    SubjectKind.POOL: "In something that all members share. Look for that before you look at one cluster.",
    SubjectKind.GITHUB: "In the daemon's access to GitHub: token, permissions or rate limit. GitHub itself answers.",
    SubjectKind.OBSERVER: "In the daemon itself. This does not show a fault of clusters or GitHub.",
}
WHOSE_BY_CODE = {
    "GitHubUnwell": "At GitHub. Do not restart listeners or move pools: that does not help.",
    "ConflictEverywhere": "Most likely at GitHub: clusters do not lose their sessions at the same time by themselves.",
    "CredentialsRejectedEverywhere": "In the one App or token that all clusters use.",
}
DOES = {
    Reaction.NONE: "Nothing. It is shown as an explanation.",
    Reaction.ALERT: "It sends an alert. A switch follows only if jobs stop starting.",
    Reaction.HOLD: "It sends an alert and blocks every affected switch while it lasts.",
    Reaction.PROPOSE: (
        "It asks for a switch that an operator has to approve, even in mode `auto`: once the conditions of an "
        "automatic switch are met, a proposal with its evidence waits for `arc-monitor approve`, and expires without "
        "an answer."
    ),
    Reaction.SWITCH_MEMBER: (
        "If jobs stop starting, it opens a standby and then fails this pool over, once the outage has lasted and "
        "nothing blocks it. In mode `propose` an operator has to approve each step."
    ),
    Reaction.SWITCH_CLUSTER: (
        "If jobs stop starting, it opens standbys and then fails over every pool that is open in this cluster, once "
        "the outage has lasted and nothing blocks it. In mode `propose` an operator has to approve each step."
    ),
}

REPAIRABLE = (
    " It can be repaired in place, so a ticket with the commands below is sent as soon as it is found. If it is not "
    "repaired within `confirm_after`, the pool leaves the member."
)

METRICS_HEAD = """\
# Metrics

Served at `/metrics` as Prometheus text and OpenMetrics. All values are from the newest cycle; an unknown value is
absent, never zero. A scrape answers 503 when cycles have stopped. The numbers of enums never change.

Every replica exports all of these; aggregate with `max by (...)`. Verdicts and decisions of a follower may differ from
the leader's: [the rules](alerts.md#arc-monitor-recorded) record those of the leader.

A replica exports at most `30 * members + 12 * pools + 12 * clusters + 500` series, where a member is a pool in a
cluster, and usually far fewer: 100 clusters and 2,500 pools of two members are at most 181,700. Jobs, runners and
repositories add none.
"""
ALERTS_HEAD = f"""\
# Alerts

The rules are in [`{RULES_FILE}`](../{RULES_FILE}), their tests in `alerts/tests`, an example of routing and inhibition
in `alerts/alertmanager.example.yaml`. arc-monitor also pushes findings and blocked or proposed switches to Alertmanager
itself, with the same names and labels, so that no alert arrives twice. For the Prometheus operator the same rules are
in `alerts/arc-monitor.prometheusrule.yaml`. They need Prometheus 2.42 or newer.

Each alert names its dashboard. With `alertmanager.grafana_url` in the configuration that is a link in everything that
arc-monitor pushes and in the rules that the chart renders; `alertmanager.page_url` adds one to the status page. Files
that you load by hand have a path, `/d/...`, until they know your Grafana:

```sh
sed -i 's|dashboard: /d/|dashboard: https://grafana.example/d/|' alerts/arc-monitor.*.yaml
```

A fault of one cluster that affects several pools is one message: the example groups by alert and cluster, and Slack
names the pools. Alerts that begin within two cycles are sent together. A blocked or proposed switch is grouped with
the cluster that it would leave.

Upkeep is one ticket for each kind and belongs to no incident ([checklist](history.md#checklist)).
For Slack and PagerDuty an outage is one **incident**, whatever its faults are called. PagerDuty's incident ends
when jobs run again, not when a fault gets another name. With
`alertmanager.page_url`, every message links to the incident's page, `/incidents/ID`: what is left to do, and the
timeline from the first symptom to the return. The page works after the end, for as long as the history reaches;
`arc-monitor report ID` writes the same. With `notify.slack.bot`, Slack has one message for each incident, which shows
the present, with the news in its thread; more urgent news are also shown in the channel. Alerts for Alertmanager and
the webhook have the page's address as the annotation `incident`.

A further event for an open PagerDuty incident notifies nobody. So with `notify.pagerduty`, an outage that gets worse
opens a new incident there and resolves the previous one. That happens when:

- its severity rises;
- jobs start to queue more than 5 minutes after the page;
- the command that the page offered no longer helps, for example because the standby has failed too.

Slack splits long messages, so they are shortened to 4,000 bytes. Sentences are shortened first.

With `alertmanager.incidents: true`, Alertmanager gets one alert for each incident, too: `ArcMonitorIncident`, with the
label `incident` and the text of its most urgent fault. Its severity is that of the incident; when that changes, one
alert ends and another begins. The example inhibits the alerts of the rules for the same faults meanwhile.

While an automatic switch only waits for the confirmation time, its fault is a ticket; a page follows if the switch is
blocked or fails. [The messages](../tests/alerting/messages) that each receiver gets for a failover, a conflict and a
GitHub incident are kept as text.

Prometheus adds its `external_labels` to alerts; the Prometheus operator sets one, `prometheus: NAMESPACE/NAME`. Repeat
them under `alertmanager.labels` in the configuration. Otherwise the same fault is two alerts, one from the rules and
one that arc-monitor pushes.

Of several replicas only the leader's alerts count, in the rules and in what is pushed. A follower that can't read
enough is a ticket of its own (`ArcMonitorFollowerBlind`) and inhibits nothing. While there is no leader, or it is
unknown which replica leads, the alerts of all replicas count.

An alert for a failed verdict is pushed at once. Faults that often end by themselves, such as errors of GitHub,
hints and blocked switches, are pushed after the same time as in the rules; a longer `confirm_after` lengthens it in
proportion. `ArcMonitorGitHubUnwell` and `ArcMonitorObserverBlind`, which inhibit the rest, stay active for
`clear_after` (in the rules: `keep_firing_for`) after they end: listeners and networks take that long to recover.

Without an Alertmanager, set Slack, PagerDuty or a webhook under `notify` in the configuration. The leader sends a
message when an incident begins, changes or ends; the webhook gets one for each alert. A failed delivery is retried each
cycle and never delays the cycle. An alert that another one explains is not sent; the inhibitions are those of the
example. With several GitHub connections, the outage of one also inhibits faults behind the others. A restarted daemon
sends active alerts to Slack and the webhook again; PagerDuty treats them as the same incident. Active alerts are
stored, so the next process also sends their ends, once `confirm_after` and `clear_after` have passed without the fault.

`page`: users wait, or may have waited for `queue_age` while neither GitHub nor their cluster could be read, and an
operator can act now. `ticket`: to be repaired in working hours.
`info`: worth knowing. Alerts for findings have the finding's severity.

*Fires in* names a test situation in which the alert fires: the whole daemon runs through it in simulated time, and
promtool evaluates the rules on the exported metrics. A second test plays the demo's story to a real Prometheus and
three real Alertmanagers (alerts from the rules, from the daemon, and from both), with the rules and the example at
twenty times their speed. It checks what fires, what is inhibited, which messages are sent, and that every alert ends.
"""
FINDINGS_HEAD = """\
# Findings

The faults that arc-monitor distinguishes, in order of rank: if several apply to one subject, the first one explains
the others. Reaction and severity are the strongest that a rule may ask for. The last column names the failure
scenarios that a rule covers.

{reactions}

arc-monitor changes nothing in a cluster. `arc-monitor explain` and the alerts name the exact commands that repair a
fault. Faults that are best repaired in place ({repairable}) raise a ticket as soon as they are found. If one is not
repaired within `confirm_after`, the pool leaves the member.

"""
SCENARIOS_HEAD = """\
# Scenarios

Each row is a file below [`monitor/demo/scenarios`](../monitor/demo/scenarios): a fleet, a timeline of faults in the
simulated world, the expected findings and decisions, and what must not happen. The tests play every file through the
whole daemon, from the polls to the writes at GitHub, and fail if anything differs from its row. To watch one:

```sh
arc-monitor demo --list
arc-monitor demo --scenario D1
arc-monitor demo --scenario my-own.yaml --speed 30
```

It exits with 0 only if everything that the file expects happened, and nothing that it forbids. You can write a file for
your own fleet with the same keys. Each key is described in [`schema.py`](../monitor/demo/scenario/schema.py), the
faults in [`monitor/sim/faults`](../monitor/sim/faults), and traffic and nodes with the
[simulator](development/simulator.md#traffic-and-nodes). A whole file:

"""
DASHBOARDS_HEAD = """\
# Dashboards

Six Grafana dashboards that link to each other and to the runbooks. They are written in `tools/dashboards` and rendered
to [`dashboards`](../dashboards) by `make generate`.

By hand: *Dashboards, New, Import*, then choose a file and the Prometheus that scrapes arc-monitor. By provisioning:
copy `dashboards/provisioning/arc-monitor.yaml` into Grafana's `provisioning/dashboards`, and mount the JSON files at
the path in it. `Data source`, `Pool` and `Cluster` at the top of each dashboard filter it; links keep the filter, and
those of alerts choose the alert's pool and cluster. Load the [alert rules](alerts.md) too: the dashboards show
verdicts and decisions as the rules record them. With more than 30 members the timelines show only pools that were not
healthy. A panel without data names the setting that it needs; the heat map of job starts needs a Prometheus that
scrapes ARC's listeners.

## The query report

A test plays the demo's story and more (a rehearsal, a drain, a pause, a GitHub incident, a daemon that can't read
enough) to a real Prometheus and runs every query below at the step that it names, as Grafana would. It fails if a query
returns no data.
"""
SCENARIO_ROOMS = {
    "catalogue": ("The failure catalogue", "The ids are those of the last column of [findings](findings.md)."),
    "pairs": ("Two faults at once", "Faults that hide each other, or that begin at the worst moment of another."),
    "fleets": (
        "Real fleets",
        "Uneven traffic, autoscaled nodes and an unreliable GitHub, judged by what users and the people on call see.",
    ),
    "overflow": ("Overflow and load shedding", "The standby opens next to the active member, and closes again."),
    "further": ("Further cases", "Variants of these faults, the modes, and a fault without a rule."),
}
EXPLAINS = """\
prints the evidence with its times, what was ruled out, and what happens next; the
status page shows the same. If the evidence contradicts this page, trust the evidence."""
FILLED_IN = "Replace the words in capitals; `arc-monitor explain` prints the same commands with your names.\n\n"
_PARTS = {
    "gh_api": "gh api /orgs/ORGANIZATION",
    "gh_holder": "gh api /orgs/ORGANIZATION",
    "uninstall": "helm --kube-context CONTEXT -n NAMESPACE uninstall RELEASE",
}
"""Texts for names in hints that stand for several words of a command."""
WAY_OUT = """\
## If jobs wait

If the alert, the status page and `arc-monitor explain {subject}` begin with a command, run it. Usually it is:

```sh
arc-monitor failover {subject}
```"""
STAYS_WELL = "The verdict turns healthy\nafter another `clear_after`."


def main(arguments: Sequence[str] | None = None) -> int:
    """Write outdated files; with ``--check``, only list them and return 1 if there are any."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="write nothing; exit with 1 if a file is out of step")
    check = parser.parse_args(arguments).check
    stale = {path: text for path, text in files().items() if _read(path) != text}
    for path, text in stale.items():
        if not check:
            target = ROOT / path
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(text, encoding="utf-8")
        sys.stdout.write(f"{'out of step' if check else 'written'}: {path}\n")
    return 1 if check and stale else 0


def files() -> dict[str, str]:
    """Return all generated files by path below the root."""
    dashboards = {f"dashboards/{name}.json": json.dumps(make(), indent=2) + "\n" for name, make in DASHBOARDS.items()}
    made = {
        "config.example.yaml": example(),
        "docs/metrics.md": metrics_page(),
        "docs/alerts.md": alerts_page(),
        "docs/dashboards.md": dashboards_page(),
        "docs/findings.md": findings_page(),
        "docs/scenarios.md": scenarios_page(),
        "docs/runbooks/README.md": index_page(),
        "docs/response.md": response_page(),
        "docs/development/phases.md": phases_page(),
        "docs/reference/configuration.md": MADE + configuration_page(),
        "docs/reference/commands.md": MADE + commands_page(),
        "docs/reference/api.md": MADE + api_page(),
        "docs/rbac.md": MADE + rights_page(),
        "docs/permissions.md": MADE + permissions_page(),
        "docs/openapi.json": json.dumps(openapi(), indent=2) + "\n",
        "alerts/arc-monitor.prometheusrule.yaml": prometheus_rule(),
        **dashboards,
        **chart_files(dashboards),
    }
    return made | {f"docs/runbooks/{rule.runbook}.md": runbook(rule) for rule in RULES}


def response_page() -> str:
    """Return the page on overflow and failover, with the tables of service states and responses."""
    states = "\n".join(("| state | meaning |", "|---|---|", *(f"| {one} | {text} |" for one, text in STATES.items())))
    page = _read("docs/response.md") or ""
    for name, table in (("states", states), ("responses", response.markdown())):
        head, _, rest = page.partition(f"<!-- {name} -->\n")
        page = f"{head}<!-- {name} -->\n{table}\n<!-- /{name} -->{rest.partition(f'<!-- /{name} -->')[2]}"
    return page


def phases_page() -> str:
    """Return the hand-written page with the current table of phases."""
    page = _read("docs/development/phases.md") or ""
    head, _, rest = page.partition("<!-- phases -->\n")
    _, _, tail = rest.partition("\n<!-- /phases -->")
    return f"{head}<!-- phases -->\n{markdown()}\n<!-- /phases -->{tail}"


def prometheus_rule() -> str:
    """Return the alert rules as a manifest for the Prometheus operator."""
    rules = yaml.safe_load((ROOT / RULES_FILE).read_text(encoding="utf-8"))
    manifest = {
        "apiVersion": "monitoring.coreos.com/v1",
        "kind": "PrometheusRule",
        "metadata": {"name": "arc-monitor", "labels": {"app.kubernetes.io/name": "arc-monitor"}},
        "spec": {"groups": rules["groups"]},
    }
    head = f"# Made from {RULES_FILE} by 'make generate'; edit that.\n"
    return head + yaml.safe_dump(manifest, sort_keys=False, width=1000)


def metrics_page() -> str:
    """Return the page of all metrics with type, labels and meaning."""
    parts = [MADE, METRICS_HEAD]
    for title, family in FAMILIES.items():
        rows = [
            f"| `{metric.name}` | {metric.kind} | {', '.join(f'`{name}`' for name in metric.labels)} | {metric.text} |"
            for metric in metrics_of(family)
        ]
        parts.append(
            f"\n## {title}\n\n| metric | type | labels | meaning |\n|---|---|---|---|\n" + "\n".join(rows) + "\n"
        )
    parts.append("\nBeside these, the usual `process_*` metrics of the daemon: CPU, memory, open files, start.\n")
    return "".join(parts)


def alerts_page() -> str:
    """Return the page of all alerts and recording rules."""
    groups = yaml.safe_load((ROOT / RULES_FILE).read_text(encoding="utf-8"))["groups"]
    parts = [MADE, ALERTS_HEAD]
    for group in groups:
        if "record" in group["rules"][0]:
            rows = [f"| `{rule['record']}` | {_code(rule['expr'])} |" for rule in group["rules"]]
            head = "| recorded | as |\n|---|---|\n"
        else:
            rows = [_alert_row(rule) for rule in group["rules"]]
            head = "| alert | severity | after | fires in | runbook |\n|---|---|---|---|---|\n"
        parts.append(f"\n## {group['name']}\n\n{head}" + "\n".join(rows) + "\n")
    return "".join(parts)


def dashboards_page() -> str:
    """Return the page of all panels with their queries, and the act of the test in which they have data."""
    parts = [MADE, DASHBOARDS_HEAD]
    for name, make in DASHBOARDS.items():
        made = make()
        rows = [
            f"| {panel['title']} | {' '.join(_code(target['expr']) for target in panel['targets'])} "
            f"| {moment(name, panel['title'])} |"
            for panel in made["panels"]
            if panel["type"] != "row"
        ]
        head = f"\n### {made['title']}\n\n{made['description']} `dashboards/{name}.json`\n"
        parts.append(f"{head}\n| panel | queries | has data in |\n|---|---|---|\n" + "\n".join(rows) + "\n")
    return "".join(parts)


def findings_page() -> str:
    """Return the page of all fault rules; earlier ones explain later ones."""
    rows = [
        f"| [`{rule.code}`](runbooks/{rule.runbook}.md) | {rule.title} | {rule.looks_for} | {rule.reaction} "
        f"| {rule.severity} | {', '.join(rule.catalogue)} |"
        for rule in RULES
    ]
    head = "| code | fault | what it looks for | reaction | severity | scenarios |\n|---|---|---|---|---|---|\n"
    reactions = "\n".join(
        ["| reaction | what it does |", "|---|---|", *(f"| {one} | {DOES[one]} |" for one in Reaction)]
    )
    repairable = ", ".join(f"`{rule.code}`" for rule in RULES if rule.repairable)
    return MADE + FINDINGS_HEAD.format(reactions=reactions, repairable=repairable) + head + "\n".join(rows) + "\n"


def scenarios_page() -> str:
    """Return the page of all scenarios with the expected findings and decisions."""
    sample = library()["D1"].read_text(encoding="utf-8")
    parts = [MADE, SCENARIOS_HEAD, f"```yaml\n{sample}```\n\n"]
    for room, (title, about) in SCENARIO_ROOMS.items():
        rows = [
            _scenario_row(named(name), path.relative_to(ROOT))
            for name, path in library().items()
            if path.parent.name == room
        ]
        head = "| scenario | what happens | found | decided | never | why |\n|---|---|---|---|---|---|\n"
        parts.append(f"## {title}\n\n{about}\n\n{head}" + "\n".join(rows) + "\n\n")
    called = {one.code for name in library() for one in named(name).expect.found}
    rest = ", ".join(f"`{rule.code}`" for rule in RULES if rule.code not in called)
    parts.append(f"Findings without a scenario are covered by unit tests: {rest}.\n")
    return "".join(parts)


def _scenario_row(scenario: Scenario, path: Path) -> str:
    expect, never = scenario.expect, scenario.never
    found = ", ".join(dict.fromkeys(f"`{one.code}` within {one.within}" for one in expect.found)) or "nothing"
    switches = [
        f"{one.kind} {' '.join(one.source)} to {' '.join(one.target) or 'nowhere'}, {one.outcome or 'begun'}"
        for one in expect.switches
    ]
    blocks = sorted({block for one in expect.decided for block in one.blocks})
    kinds = sorted({one.kind for one in expect.decided if one.kind})
    decided = [*switches, *(kinds if not switches else []), *([f"held by {', '.join(blocks)}"] if blocks else [])]
    decided += [f"{cluster} open within {within}" for cluster, within in expect.opened.items()]
    decided += [f"a standby or a page within {expect.helped_within}"] if expect.helped_within else []
    decided += [f"queue time at most {expect.wait.at_most} from {expect.wait.since} on"] if expect.wait else []
    if expect.refused:
        found, decided = "nothing", ["the configuration is refused"]
    forbidden = [
        *(["a write at GitHub"] if never.write else []),
        *(["a switch"] if never.switch else []),
        *(["a page"] if never.pages or never.paged else []),
        *(["a cancelled run"] if never.cancel else []),
        *(f"{cluster} {what}" for what in ("blamed", "fenced", "opened", "closed") for cluster in getattr(never, what)),
        *(f"`{code}`" for code in never.codes),
    ]
    cells = (
        f"[{scenario.id}](../{path.as_posix()})",
        scenario.title,
        found,
        "; ".join(decided) or "none",
        ", ".join(forbidden) or "another switch",
        scenario.why,
    )
    return "| " + " | ".join(cells) + " |"


def index_page() -> str:
    """Return the index of all runbooks, for findings and for alerts."""
    of_rules = {rule.runbook for rule in RULES}
    findings = [f"- [{rule.title}]({rule.runbook}.md) (`{rule.code}`, {rule.severity})" for rule in RULES]
    pages = sorted(path for path in (ROOT / "docs/runbooks").glob("*.md") if path.stem not in {*of_rules, "README"})
    alerts = [f"- [{path.read_text(encoding='utf-8').splitlines()[0].lstrip('# ')}]({path.name})" for path in pages]
    return (
        f"{MADE}# Runbooks\n\n## Findings\n\nIn order of rank.\n\n"
        + "\n".join(findings)
        + "\n\n## Alerts\n\n"
        + "\n".join(alerts)
        + "\n"
    )


def runbook(rule: Rule) -> str:
    """Return the runbook of one fault rule."""
    names = {name: name.upper() for name in names_in(rule.hints)} | _PARTS
    commands = "\n".join(
        f"```sh\n{hint}\n```\n" if is_command(hint) else f"{hint}\n" for hint in filled(rule.hints, names)
    )
    sources = [source for source in rule.sources if not source.startswith("facts/")]
    alert = alert_of_finding(rule.code)
    until = f"When arc-monitor finds: {_sentence(rule.evidence_against)} {STAYS_WELL}"
    parts = [
        f"{MADE}# {rule.title}",
        f"Finding `{rule.code}`, alert `{alert}`, up to severity {rule.severity}.",
        WAY_OUT.format(subject=_subject(rule.kind).partition("@")[0]) if rule.reaction.switches else "",
        f"## What it means\n\narc-monitor looks for: {_sentence(rule.looks_for)}",
        f"## Where the fault is\n\n{WHOSE_BY_CODE.get(rule.code, WHOSE[rule.kind])}",
        f"## What arc-monitor does\n\n{DOES[rule.reaction]}{REPAIRABLE if rule.repairable else ''}",
        f"## What to look at\n\n`arc-monitor explain {_subject(rule.kind)}` {EXPLAINS}",
        f"## What to do\n\n{FILLED_IN if names_in(rule.hints) else ''}{commands}",
        f"## When it resolves\n\n{until}",
        f"## Sources\n\n{', '.join(sources)}" if sources else "",
    ]
    return "\n\n".join(part for part in parts if part) + "\n"


def _alert_row(rule: Mapping[str, Any]) -> str:
    url: str = rule["annotations"]["runbook_url"]
    page = url.rsplit("/", 1)[-1]
    link = "that of the code" if "{{" in url else f"[{page}](runbooks/{page})"
    severity = rule.get("labels", {}).get("severity", "the finding's")
    if "{{" in severity:
        severity = "page or ticket, by the kind of switch"
    return f"| `{rule['alert']}` | {severity} | {rule.get('for', 'at once')} | {_fires_in(rule['alert'])} | {link} |"


def _fires_in(name: str) -> str:
    if name in IN_SCENARIOS:
        return f"scenario [{IN_SCENARIOS[name]}](scenarios.md)"
    return IN_SCENES.get(name) or ELSEWHERE[name]


def _code(expr: str) -> str:
    """Format a query for a table cell, with escaped bars."""
    return "`" + expr.replace("|", "\\|") + "`"


def _sentence(text: str) -> str:
    return text if text.endswith(".") else f"{text}."


def _subject(kind: SubjectKind) -> str:
    return {
        SubjectKind.MEMBER: "POOL@CLUSTER",
        SubjectKind.CLUSTER: "CLUSTER",
        SubjectKind.POOL: "POOL",
        SubjectKind.GITHUB: "CONNECTION",
        SubjectKind.OBSERVER: "arc-monitor",
    }[kind]


def _read(path: str) -> str | None:
    target = ROOT / path
    return target.read_text(encoding="utf-8") if target.exists() else None


if __name__ == "__main__":
    sys.exit(main())
