"""Write configurations as YAML: the commented example with every key, and the effective one with its defaults."""

import re
import textwrap
from dataclasses import asdict, fields
from enum import Enum
from typing import Any

from pydantic.fields import FieldInfo

from monitor.config.schema import (
    ClusterSection,
    GitHubSection,
    MemberSection,
    PolicySection,
    PoolSection,
    Root,
    Section,
)
from monitor.config.units import format_duration, format_size
from monitor.model.fleet import CanaryWorkflow, Fleet, Member, Pool
from monitor.model.settings import (
    Address,
    AppKey,
    ClusterAccess,
    GitHubAccess,
    NotifySettings,
    Settings,
    StatusPageAccess,
    StoreSettings,
    TlsFiles,
    WebhookSettings,
    WebSettings,
)

_WIDTH = 100
_KIBIBYTE = 1024
_PLAIN = re.compile(r"[A-Za-z0-9_./~][A-Za-z0-9_./~@ -]*(:[A-Za-z0-9_./~@-]+)*")
_NOT_TEXT = re.compile(r"~|null|true|false|yes|no|on|off|y|n|[-+.]?[0-9][0-9_.:eExXa-fA-F+-]*", re.IGNORECASE)

_HEADER = """\
# arc-monitor configuration: what to monitor, and what arc-monitor is allowed to change.
#
# This file lists every key. Optional keys are commented out, like '#poll: 15s', and show their
# default or an example value. Uncomment a key to set it.
# Durations: 250ms, 15s, 2m, 1h, 1h30m, or a number of seconds. Relative paths are relative to this
# file; ~ is your home directory.
#
# 'arc-monitor config validate' checks this file for errors.
# 'arc-monitor run' starts the daemon.
# 'arc-monitor explain arc-monitor' shows any data sources that the daemon can't read.
# 'arc-monitor config schema' prints a JSON Schema for editors.
"""

_DATA: dict[str, Any] = {
    "github": {
        "acme": {
            "url": "https://github.com/acme",
            "token_file": "/etc/arc-monitor/token",
            "sentinel_repositories": ["web", "api"],
        }
    },
    "clusters": {
        "eu-west": {
            "region": "eu",
            "kubeconfig": "~/.kube/config",
            "context": "eu-west",
            "controller_namespace": "arc-systems",
            "runner_namespaces": ["arc-runners"],
        },
        "us-east": {"region": "us", "kubeconfig": "~/.kube/config", "context": "us-east"},
    },
    "pools": {
        "linux": {
            "mode": "observe",
            "members": [
                {"cluster": "eu-west", "runner_group": "arc-eu"},
                {"cluster": "us-east", "runner_group": "arc-us", "namespace": "arc-runners"},
            ],
            "canary_repositories": ["runner-canary"],
        }
    },
}
_NAMED: dict[str, type[Section]] = {"github": GitHubSection, "clusters": ClusterSection, "pools": PoolSection}


def example() -> str:
    """Return the text of ``config.example.yaml``."""
    lines = [_HEADER.rstrip()]
    for name, field in Root.model_fields.items():
        lines += ["", *_comment(field.description or "", 0), f"{name}:"]
        if name in _NAMED:
            lines += _named(_NAMED[name], _DATA[name])
        else:
            lines += _section(type(field.default), {}, 1)
    return "\n".join(lines) + "\n"


def _named(section: type[Section], entries: dict[str, Any]) -> list[str]:
    lines: list[str] = []
    for index, (name, data) in enumerate(entries.items()):
        lines += ["", f"  {name}:"] if index else [f"  {name}:"]
        lines += _section(section, data, 2, explain=index == 0)
    return lines


def _section(section: type[Section], data: dict[str, Any], depth: int, *, explain: bool = True) -> list[str]:
    """Return the lines of one section; ``explain`` adds comments and optional keys."""
    inherited = PolicySection.model_fields if section is PoolSection else {}
    lines: list[str] = []
    for name, field in section.model_fields.items():
        if name not in data and (name in inherited or not explain):
            continue
        if explain and name not in inherited:
            lines += _comment(field.description or "", depth)
        lines += _entry(name, field, data, depth)
    return lines


def _entry(name: str, field: FieldInfo, data: dict[str, Any], depth: int) -> list[str]:
    pad = "  " * depth
    if name == "members":
        members = [f"{pad}  - {flow(member)}" for member in data[name]]
        return [*_table(MemberSection, depth), f"{pad}{name}:", *members]
    if name in data:
        return [f"{pad}{name}: {flow(data[name])}"]
    default = field.default if field.default not in (None, (), {}) else (field.examples or [field.default])[0]
    return [f"{pad}#{name}: {flow(default)}"]


def _table(section: type[Section], depth: int) -> list[str]:
    fields = section.model_fields
    width = max(map(len, fields))
    return [f"{'  ' * depth}#   {name:<{width}}  {field.description}" for name, field in fields.items()]


def _comment(text: str, depth: int) -> list[str]:
    pad = "  " * depth + "# "
    return textwrap.wrap(text, _WIDTH, initial_indent=pad, subsequent_indent=pad, break_on_hyphens=False)


def flow(value: Any) -> str:
    """Return ``value`` as YAML on one line; floats are durations, and large round numbers sizes."""
    match value:
        case bool():
            return str(value).lower()
        case float():
            return format_duration(value)
        case int() if value >= _KIBIBYTE:
            return format_size(value)
        case Enum():
            return flow(value.value)
        case dict():
            return "{" + ", ".join(f"{flow(key)}: {flow(item)}" for key, item in value.items()) + "}"
        case list() | tuple():
            return f"[{', '.join(map(flow, value))}]"
        case str():
            return _quoted(value)
        case _:
            return str(value)


def _quoted(text: str) -> str:
    if _PLAIN.fullmatch(text) and not _NOT_TEXT.fullmatch(text) and text == text.strip():
        return text
    return "'" + text.replace("'", "''") + "'"


def show(settings: Settings) -> str:
    """Return all effective values as YAML; ``parse`` returns equal settings for it. Settings contain no secrets."""
    fleet = settings.fleet
    document: dict[str, Any] = {
        "github": {name: _connection(access) for name, access in settings.connections.items()},
        "clusters": {name: _cluster(fleet, access) for name, access in settings.clusters.items()},
        "pools": {name: _pool(pool) for name, pool in fleet.pools.items()},
        "discovery": _values(settings.discovery, "policy", "status_url"),
        **({"defaults": _values(settings.discovery.policy)} if settings.discovery.enabled else {}),
        "timing": _values(fleet.timing),
        "thresholds": _values(fleet.thresholds),
        "evidence": {"runner_logs": all(access.runner_logs for access in settings.clusters.values())},
        "automation": _automation(settings),
        "status_page": _status_page(settings.status_page),
        "alertmanager": _receiver(settings.alertmanager),
        "notify": _notify(settings.notify),
        "web": _web(settings.web),
        "webhook": _webhook(settings.webhook),
        "store": _store(settings.store),
        "recording": _values(settings.recording) if settings.recording.path else "off",
        "tracing": _written(_values(settings.tracing)),
        "log": _values(settings.log),
    }
    return "\n".join(_block(document, 0)) + "\n"


def _store(store: StoreSettings) -> dict[str, Any]:
    if store.kubernetes is None:
        return {"sqlite": store.sqlite}
    return {"kubernetes": _written(asdict(store.kubernetes))}


def _notify(notify: NotifySettings) -> dict[str, Any]:
    receivers = {field.name: getattr(notify, field.name) for field in fields(notify)}
    return {name: _receiver(access) for name, access in receivers.items() if access is not None}


def _receiver(access: Any) -> dict[str, Any]:
    tls = getattr(access, "tls", TlsFiles())
    own = {"cert_file": tls.cert_file, "key_file": tls.key_file} if tls.cert_file else {}
    basic = getattr(access, "basic_auth", None)
    bot = getattr(access, "bot", None)
    nested = {"ca_file": tls.ca_file, "tls": own, "basic_auth": basic and asdict(basic), "bot": bot and asdict(bot)}
    return _written(_values(access, "tls", "basic_auth", "bot") | nested)


def _web(web: WebSettings) -> dict[str, Any]:
    tls = {"cert_file": web.cert_file, "key_file": web.key_file} if web.cert_file else {}
    plain = _values(web, "host", "port", "metrics", "open_paths", "cert_file", "key_file", "local_only")
    open_to = "local" if web.local_only else "all"
    values = _written(plain | {"metrics_listen": str(web.metrics or ""), "tls": tls, "open_to": open_to})
    return {"listen": str(Address(web.host, web.port)), **values, "open_paths": web.open_paths}


def _webhook(webhook: WebhookSettings) -> dict[str, Any]:
    return _written({"secret_file": webhook.secret_file}) | {"listen": str(Address(webhook.host, webhook.port))}


def _status_page(access: StatusPageAccess) -> Any:
    return "off" if access == StatusPageAccess(url="") else _values(access)


def _automation(settings: Settings) -> dict[str, Any]:
    values = _values(settings.rescue)
    repeatable = values.pop("repeatable")
    # An empty list of repositories forbids the command, so it is shown only if it was written.
    if values.pop("on_command") and not values["repositories"]:
        del values["repositories"]
    rescue = {f"rescue_{name}": value for name, value in values.items() if value is not None}
    rescue["repeatable_workflows"] = repeatable
    return _written({"kill_switch_file": settings.kill_switch_file}) | _values(settings.fleet.pace) | rescue


def _connection(access: GitHubAccess) -> dict[str, Any]:
    app = access.app
    return _written(
        {
            "url": access.url.url,
            "token_file": access.token_file,
            "token_env": access.token_env,
            "app": app and _app(app),
            "sentinel_repositories": access.sentinel_repositories,
            "ca_file": access.ca_file,
            "actions_service": access.actions_service,
        }
    )


def _app(app: AppKey) -> dict[str, Any]:
    return {"id": app.app} | _written(_values(app, "app"))


def _cluster(fleet: Fleet, access: ClusterAccess) -> dict[str, Any]:
    return {"region": fleet.clusters[access.name].region} | _written(_values(access, "name", "runner_logs"))


def _pool(pool: Pool) -> dict[str, Any]:
    return {
        "github": pool.connection,
        "gate": pool.members[0].gate.strategy,
        **_written({"variable": pool.members[0].gate.variable}),
        **_written({"last_resort": pool.last_resort and pool.last_resort.scale_set}),
        **_written({"last_resort_cost": pool.last_resort_cost}),
        "members": [_member(member) for member in pool.members],
        _canaries(pool): sorted(pool.canary_repositories),
        **_written({"canary_workflow": pool.canary_workflow and _workflow(pool.canary_workflow)}),
        **_values(pool.policy),
    }


def _member(member: Member) -> dict[str, Any]:
    values = {"cluster": member.cluster, "runner_group": member.gate.group, "scale_set": member.scale_set}
    values |= {"namespace": member.namespace, "parking_group": member.gate.parking_group}
    return _written(values) | {"eligible": member.eligible}


def _canaries(pool: Pool) -> str:
    return "canary_organizations" if pool.members[0].gate.enterprise else "canary_repositories"


def _workflow(workflow: CanaryWorkflow) -> str:
    return f"{workflow.repository.rpartition('/')[2]}/{workflow.file}@{workflow.ref}"


def _values(value: Any, *without: str) -> dict[str, Any]:
    return {name: getattr(value, name) for name in value.__slots__ if name not in without}


def _written(values: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value}


def _block(value: dict[str, Any], depth: int) -> list[str]:
    pad, lines = "  " * depth, list[str]()
    for key, item in value.items():
        match item:
            case dict() if item:
                lines += [f"{pad}{flow(key)}:", *_block(item, depth + 1)]
            case [dict(), *_]:
                lines += [f"{pad}{flow(key)}:", *(f"{pad}  - {flow(each)}" for each in item)]
            case _:
                lines.append(f"{pad}{flow(key)}: {flow(item)}")
    return lines
