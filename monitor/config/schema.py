"""Schema of the configuration file: every section and key, with its description and default.

The commented example, the JSON schema, the reference and the messages for missing keys are generated from the
descriptions. ``yaml_positions`` passes values as text, so that a name such as ``on`` or ``0123`` stays a name.
"""

import re
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Literal, TypeVar

from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, Field, WithJsonSchema, model_validator

from monitor.config.units import PATTERN, TOKEN, parse_duration, parse_size, shortened
from monitor.config.units import SIZE_PATTERN as SIZE
from monitor.config.yaml_positions import found
from monitor.model.fleet import (
    Failback,
    GateStrategy,
    Mode,
    Order,
    Overflow,
    Pace,
    Policy,
    RescueMode,
    Serve,
    Thresholds,
    Timing,
    Window,
)
from monitor.model.settings import (
    LogSettings,
    PagerDutyAccess,
    RecordingSettings,
    RescueSettings,
    SlackAccess,
    StatusPageAccess,
    WebhookAccess,
    WebhookSettings,
    WebSettings,
)
from monitor.model.verdict import Severity
from monitor.paths import DEFAULT_FILE

_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,62}")
_KUBERNETES = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")
_ENVIRONMENT = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_LABEL = re.compile(r"[a-zA-Z_][a-zA-Z0-9_]*")
_RUNNER_LABEL = re.compile(r"[^\s\[\]{}\",]+")
_REPOSITORY = re.compile(r"([A-Za-z0-9_.-]+/)?[A-Za-z0-9_.-]+")
_REPOSITORY_PATTERN = re.compile(r"([A-Za-z0-9_.*-]+/)?[A-Za-z0-9_.*-]+")
_VARIABLE = re.compile(r"[A-Z_][A-Z0-9_]*")
WORKFLOW = re.compile(r"(?P<repository>[A-Za-z0-9_.-]+)/(?P<file>[A-Za-z0-9_.-]+\.ya?ml)@(?P<ref>[A-Za-z0-9_./-]+)")
_BARE_SECRET = re.compile(r"[A-Za-z0-9]{32,}")
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_LISTEN = re.compile(r"(\[[0-9a-fA-F:.]+\]|[^\s:/\[\]]+):(\d{1,5})")


def _duration(value: Any) -> float:
    if isinstance(value, (int, float)):
        return float(value)
    if not isinstance(value, str):
        raise ValueError(f"expected a duration such as 15s or 2m, found {found(value)}")  # noqa: TRY004 - pydantic's way
    return parse_duration(value)


def _size(value: Any) -> int:
    if isinstance(value, bool) or not isinstance(value, (int, str)):
        raise ValueError(f"expected a size such as 512MiB, found {found(value)}")  # noqa: TRY004 - pydantic's way
    return parse_size(str(value))


def _positive(seconds: float) -> float:
    if seconds <= 0:
        raise ValueError("expected a duration above zero")
    return seconds


def _name(text: str) -> str:
    if not _NAME.fullmatch(text):
        raise ValueError(
            f"{shortened(text)} is not a valid name; expected letters, digits, '.', '_' or '-', starting with a"
            " letter or digit, 63 at most"
        )
    return text


def _kubernetes_name(text: str) -> str:
    if not _KUBERNETES.fullmatch(text):
        raise ValueError(
            f"{shortened(text)} is not a valid name in Kubernetes; expected lower-case letters, digits and '-', 63 at"
            " most"
        )
    return text


def _text(text: str) -> str:
    if not text.strip():
        raise ValueError("expected some text, found none")
    if _CONTROL.search(text):
        raise ValueError("expected one line of printable text")
    return text.strip()


def _no_token(text: str) -> str:
    if TOKEN.match(text):
        raise ValueError(
            "this looks like a token; put it into a file that only this process can read, and use its path"
        )
    return text


def _path(text: str) -> str:
    """Refuse text that may be a secret, as errors show the path of an unreadable file."""
    if "://" in text or _BARE_SECRET.fullmatch(text):
        raise ValueError(
            "expected a file's path, found a URL or what looks like a secret; put it into a file that only this process"
            " can read, and use its path"
        )
    try:
        Path(text).expanduser()
    except RuntimeError:
        raise ValueError(f"there is no home directory for {shortened(text.split('/', maxsplit=1)[0])}") from None
    return text


def _environment(text: str) -> str:
    if not _ENVIRONMENT.fullmatch(_no_token(text)):
        raise ValueError("expected the name of an environment variable")
    return text


def _repository(text: str) -> str:
    if not _REPOSITORY.fullmatch(text):
        raise ValueError(f"expected a repository's name, or owner/name, found {shortened(text)}")
    return text


def _repository_pattern(text: str) -> str:
    if not _REPOSITORY_PATTERN.fullmatch(text):
        raise ValueError(
            f"expected a repository's name, owner/name, or a pattern such as acme/*, found {shortened(text)}"
        )
    return text


def _variable(text: str) -> str:
    if not _VARIABLE.fullmatch(text) or text.startswith("GITHUB_"):
        raise ValueError(
            f"expected a variable's name (capitals, digits, '_', not starting with GITHUB_), found {shortened(text)}"
        )
    return text


def _runner_label(text: str) -> str:
    if not _RUNNER_LABEL.fullmatch(text):
        raise ValueError(f"expected one label for runs-on, such as ubuntu-latest, found {shortened(text)}")
    return text


def _listen(text: str) -> str:
    match = _LISTEN.fullmatch(text)
    if not match or int(match[2]) > 65535:
        raise ValueError(f"expected host:port such as 127.0.0.1:9630, found {shortened(text)}")
    return text


def _web_url(text: str) -> str:
    if not re.fullmatch(r"https?://[^\s/@]+(/[^\s]*)?", text):
        raise ValueError("expected a URL such as https://alertmanager.example:9093, without user and password in it")
    return text.rstrip("/")


def _workflow(text: str) -> str:
    if not WORKFLOW.fullmatch(text):
        raise ValueError(f"expected REPOSITORY/FILE@REF such as canary/try-runner.yaml@main, found {shortened(text)}")
    return text


def _label(text: str) -> str:
    if not _LABEL.fullmatch(text):
        raise ValueError(f"expected a label's name (letters, digits and '_'), found {shortened(text)}")
    return text


def _hours(text: str) -> str:
    if text.strip():
        Window.parse(text)
    return text.strip()


_SIZE_SCHEMA = {"anyOf": [{"type": "string", "pattern": SIZE}, {"type": "integer", "minimum": 1}]}
_DURATION_SCHEMA = {"anyOf": [{"type": "string", "pattern": PATTERN}, {"type": "number", "minimum": 0}]}

Duration = Annotated[float, BeforeValidator(_duration), WithJsonSchema(_DURATION_SCHEMA)]
PositiveDuration = Annotated[Duration, AfterValidator(_positive)]
Number = Annotated[Decimal, WithJsonSchema({"type": "number", "minimum": 0})]
Size = Annotated[int, BeforeValidator(_size), WithJsonSchema(_SIZE_SCHEMA)]
Hours = Annotated[str, AfterValidator(_hours)]
Name = Annotated[str, AfterValidator(_name)]
KubernetesName = Annotated[str, AfterValidator(_kubernetes_name)]
Text = Annotated[str, AfterValidator(_text)]
PublicText = Annotated[Text, AfterValidator(_no_token)]
FilePath = Annotated[PublicText, AfterValidator(_path)]
EnvironmentName = Annotated[str, AfterValidator(_environment)]
RepositoryName = Annotated[str, AfterValidator(_repository)]
RepositoryPattern = Annotated[str, AfterValidator(_repository_pattern)]
WorkflowName = Annotated[str, AfterValidator(_workflow)]
VariableName = Annotated[str, AfterValidator(_variable)]
RunnerLabel = Annotated[str, AfterValidator(_runner_label)]
Listen = Annotated[str, AfterValidator(_listen)]
WebUrl = Annotated[str, AfterValidator(_web_url)]
PageUrl = Annotated[str, AfterValidator(lambda text: text and _web_url(text))]
LabelName = Annotated[str, AfterValidator(_label)]


T = TypeVar("T")
Distinct = Annotated[tuple[T, ...], AfterValidator(lambda items: tuple(dict.fromkeys(items)))]
"""A list without duplicates."""


class Section(BaseModel):
    """A mapping with only the declared keys."""

    model_config = ConfigDict(extra="forbid", frozen=True, hide_input_in_errors=True)

    @model_validator(mode="before")
    @classmethod
    def _nothing_is_unwritten(cls, value: Any) -> Any:
        """Treat a key without a value as missing, as if every line below it were commented out."""
        if value is None:
            return {}
        if isinstance(value, dict):
            # An unknown key is refused without a value, too: it may be ``eligible:false``, where a space is missing.
            return {key: item for key, item in value.items() if item is not None or key not in cls.model_fields}
        return value


class AppSection(Section):
    """A GitHub App."""

    id: Text = Field(description="the App's client id (Iv23...), or its app id")
    installation: int = Field(gt=0, description="id of its installation in the organisation")
    private_key_file: FilePath = Field(description="PEM file with its private key")
    further_key_files: tuple[FilePath, ...] = Field(
        default=(), description="further keys, tried in order if GitHub refuses the first one during a key rotation"
    )


class GitHubSection(Section):
    """One organisation, enterprise or repository on one GitHub."""

    url: PublicText = Field(
        description="The organisation: https://github.com/acme, https://acme.ghe.com/acme, or"
        " https://ghes.example/acme; or an enterprise, https://github.com/enterprises/acme, or a repository,"
        " https://github.com/acme/web."
    )
    token_file: FilePath | None = Field(
        default=None,
        description="Credentials: exactly one of token_file, token_env and app. A file with a token, read again after"
        " a change.",
        examples=["/etc/arc-monitor/token"],
    )
    token_env: EnvironmentName | None = Field(
        default=None, description="Environment variable that holds a token.", examples=["GITHUB_TOKEN"]
    )
    app: AppSection | None = Field(
        default=None,
        description="A GitHub App: id (its client id or app id), installation (its id in the organisation) and"
        " private_key_file (PEM). further_key_files are tried if GitHub refuses that one, during a key"
        " rotation.",
        examples=[
            {
                "id": "Iv23liExample",
                "installation": 12345678,
                "private_key_file": "/etc/arc-monitor/app.pem",
                "further_key_files": ["/etc/arc-monitor/next.pem"],
            }
        ],
    )
    sentinel_repositories: tuple[RepositoryName, ...] = Field(
        default=(),
        description="Repositories whose queued jobs are watched. They show the jobs that never reach a cluster, and"
        " confirm that an unreachable one is down.",
    )
    ca_file: FilePath | None = Field(
        default=None,
        description="PEM bundle for a GitHub Enterprise Server with its own authority. Default: the system's.",
        examples=["/etc/arc-monitor/ghes-ca.pem"],
    )
    actions_service: bool = Field(
        default=False,
        description="Read scale sets from the Actions service too: whether each still exists, its group, and how"
        " many jobs wait for it. Off by default, as it needs write permission for self-hosted runners.",
    )


class ClusterSection(Section):
    """One Kubernetes cluster with ARC in it."""

    region: Name | None = Field(
        default=None,
        description="Clusters of a region fail together, and can be switched or drained together. Default: the"
        " cluster's name.",
    )
    kubeconfig: FilePath | None = Field(
        default=None,
        description="Default: the file that KUBECONFIG names, or ~/.kube/config.",
        examples=["~/.kube/config"],
    )
    context: Text | None = Field(
        default=None, description="Context of the kubeconfig. Default: its current one.", examples=["eu-west"]
    )
    in_cluster: bool = Field(
        default=False,
        description="Use the pod's own service account instead of a kubeconfig: for the cluster that arc-monitor"
        " runs in.",
    )
    controller_namespace: Text | None = Field(
        default=None,
        description="Namespace of the ARC controller and its listeners. Default: all namespaces.",
        examples=["arc-systems"],
    )
    runner_namespaces: Distinct[Text] = Field(
        default=(), description="Namespaces of the AutoscalingRunnerSets. Default: all namespaces."
    )
    listener_metrics: bool = Field(
        default=False,
        description="Read the listeners' metrics on assigned and running jobs through the API server. Needs permission"
        " to get pods/proxy, and metrics.listenerAddr in the values of ARC's controller"
        " chart.",
    )


_POLICY = Policy()


class PolicySection(Section):
    """Conditions and limits for switches of a pool."""

    mode: Mode = Field(
        default=_POLICY.mode,
        description="observe: changes nothing. propose: a switch waits for 'arc-monitor approve'. auto: switches"
        " automatically.",
    )
    serve: Serve = Field(
        default=_POLICY.serve,
        description="one: one member is open, the others are standbys. all: every member is open, a failed one is"
        " shut.",
    )
    order: Order = Field(
        default=_POLICY.order,
        description="make-before-break opens the target first, so that jobs can always run. fence-first"
        " shuts the source first, for jobs that must never run in two clusters.",
    )
    overflow: Overflow = Field(
        default=_POLICY.overflow,
        description="When mode auto opens a ready standby next to the active member. on-failure: when the active"
        " member looks stalled or down. on-load: also when it is full or slow. never: only a failover opens it.",
    )
    rescue: RescueMode = Field(
        default=_POLICY.rescue,
        description="Who re-runs jobs that are stranded on a closed member. manual: an operator, with 'arc-monitor"
        " stranded --rescue'. auto: the daemon, except in mode observe; needs the permission 'Actions: write'.",
    )
    confirm_after: Duration = Field(
        default=_POLICY.confirm_after, description="A fault must last this long ...", examples=["2m"]
    )
    confirm_readings: int = Field(
        default=_POLICY.confirm_readings,
        ge=1,
        le=1000,
        description="... and be seen in so many readings before it counts.",
    )
    clear_after: Duration = Field(default=_POLICY.clear_after, description="A recovery must last this long ...")
    clear_readings: int = Field(
        default=_POLICY.clear_readings,
        ge=1,
        le=1000,
        description="... and be seen in so many readings before it counts.",
    )
    cooldown: Duration = Field(
        default=_POLICY.cooldown, description="Minimum time between two automatic switches of the pool."
    )
    max_switches_per_day: int = Field(
        default=_POLICY.max_switches_per_day,
        ge=0,
        le=1000,
        description="Most automatic switches of the pool in 24 hours.",
    )
    proposal_expires: PositiveDuration = Field(
        default=_POLICY.proposal_expires, description="A proposal without an answer expires after this time."
    )
    verify_within: PositiveDuration = Field(
        default=_POLICY.verify_within,
        description="A job must start at the target within this time, or the switch ends as incomplete.",
    )
    failback: Failback = Field(
        default=_POLICY.failback,
        description="manual: a pool returns only by 'arc-monitor switchover --back'. auto: in mode auto a pool returns"
        " automatically to the member that a failover left ...",
    )
    failback_after: PositiveDuration = Field(
        default=_POLICY.failback_after, description="... once that member has been healthy for this long ..."
    )
    failback_window: Hours = Field(
        default=_POLICY.failback_window,
        description="... within these hours, in UTC. Empty: at any time.",
        examples=["Mon-Fri 09:00-16:00"],
    )
    drill_every: Duration = Field(
        default=_POLICY.drill_every,
        description="In mode auto and if everything is healthy, open the standby in addition to the active member"
        " this often, wait for a job to start there, and shut it again. 0: no scheduled drills ...",
        examples=["7d"],
    )
    drill_window: Hours = Field(
        default=_POLICY.drill_window,
        description="... within these hours, in UTC. Empty: at any time.",
        examples=["Tue 10:00-12:00"],
    )
    objective_within: Duration = Field(
        default=_POLICY.objective_within,
        description="The pool's objective: jobs start within this time, rounded down to 10s, 20s, 30s, 40s, 1m, 90s,"
        " 2m, 3m, 5m, 10m, 20m or 1h. 0: thresholds.queue_age ...",
        examples=["1m"],
    )
    objective_percent: Number = Field(
        default=_POLICY.objective_percent, gt=0, le=100, description="... for this percentage of the jobs."
    )
    runner_hour_price: Number = Field(
        default=_POLICY.runner_hour_price,
        ge=0,
        le=1_000_000,
        description="Cost of one runner per hour, in your currency, for 'arc-monitor report --since'. 0: none.",
        examples=[Decimal("0.12")],
    )


class MemberSection(Section):
    """A pool in a cluster."""

    cluster: Text = Field(description="one of the clusters above")
    runner_group: Text | None = Field(
        default=None,
        description="the runner group of its scale set: one for each cluster; optional only with runs-on-variable",
    )
    scale_set: Text | None = Field(
        default=None, description="name of the scale set (runnerScaleSetName); default: the pool's name"
    )
    namespace: Text | None = Field(
        default=None, description="namespace of its AutoscalingRunnerSet; default: any namespace"
    )
    eligible: bool = Field(default=True, description="false for a member that must never be the target of a switch")
    parking_group: Text | None = Field(
        default=None, description="its own parking group; default: the pool's (scale-set-group)"
    )


class PoolSection(PolicySection):
    """The target of ``runs-on`` in workflows, served by one or more members."""

    github: Text | None = Field(
        default=None, description="Name of the connection above; optional if there is only one.", examples=["acme"]
    )
    gate: GateStrategy = Field(
        default=GateStrategy.RUNNER_GROUP_ACCESS,
        description="The control at GitHub that opens and shuts members. runner-group-access: the access list of a"
        " member's runner group. scale-set-group: the scale set moves between its runner group and a parking group"
        " (needs actions_service). runs-on-variable: an Actions variable that workflows use in runs-on.",
    )
    parking_group: Text | None = Field(
        default=None,
        description="For scale-set-group: a runner group that serves only canaries, for shut scale sets."
        " Scale sets with the same name need different ones.",
        examples=["arc-parked"],
    )
    variable: VariableName | None = Field(
        default=None,
        description="For runs-on-variable: the variable whose value is the open member's scale set.",
        examples=["LINUX_RUNNER"],
    )
    last_resort: RunnerLabel | None = Field(
        default=None,
        description="For runs-on-variable: label of GitHub-hosted runners that get the pool's jobs while none of its"
        " members can run them. They can't reach private networks, and GitHub bills them. Default: none.",
        examples=["ubuntu-latest"],
    )
    last_resort_cost: Text | None = Field(
        default=None,
        description="What they cost you, as text that is shown wherever they are proposed or used.",
        examples=["$0.006 a minute"],
    )
    members: tuple[MemberSection, ...] = Field(
        min_length=1, description="Members that serve the pool, in order of preference. The keys of a member:"
    )
    canary_repositories: tuple[RepositoryName, ...] = Field(
        default=(),
        description="Repositories that may use a member even while it is shut, so that a parked member can be tested.",
    )
    canary_workflow: WorkflowName | None = Field(
        default=None,
        description="A workflow of one of the canary repositories, as REPOSITORY/FILE@REF. It is dispatched in a"
        " drill, and if no job start was seen for 30s after a switch has opened a member, with the inputs"
        " 'runner_group' and 'runs_on'; needs the permission 'Actions: write'.",
        examples=["runner-canary/try-runner.yaml@main"],
    )
    canary_organizations: tuple[Name, ...] = Field(
        default=(),
        description="The same for an enterprise's runner groups, which serve organisations.",
        examples=[["acme-canary"]],
    )


_WEB = WebSettings()


class TlsSection(Section):
    """Certificate and key."""

    cert_file: FilePath = Field(description="certificate, followed by those of its authorities")
    key_file: FilePath = Field(description="its unencrypted key")


class BasicAuthSection(Section):
    """User name and password for a receiver of alerts."""

    username: Text = Field(description="user name")
    password_file: FilePath = Field(description="file with the password")


class WebSection(Section):
    """Metrics, API and status page; read-only, unless ``actions`` is on."""

    listen: Listen = Field(
        default=f"{_WEB.host}:{_WEB.port}",
        description="host:port. The pages show names of clusters and repositories, so restrict access accordingly.",
    )
    metrics_listen: Listen | None = Field(
        default=None,
        description="Separate address for /metrics, /healthz and /readyz; /metrics is then served only there."
        " Token and certificate apply there too.",
        examples=["0.0.0.0:9632"],
    )
    token_file: FilePath | None = Field(
        default=None,
        description="File with the tokens that readers must send, one per line, read again after a change. Use two"
        " lines during a rotation. Default: anyone who can reach the address may read.",
        examples=["/etc/arc-monitor/web-token"],
    )
    open_paths: tuple[Literal["/metrics", "/healthz", "/readyz", "/api/v1/explain"], ...] = Field(
        default=_WEB.open_paths,  # type: ignore[arg-type]  # the model's default is made of these
        description="Paths that need no token: any of /metrics, /healthz, /readyz and /api/v1/explain. The"
        " last one explains jobs to developers; without a token_file it is off unless it is listed here.",
    )
    open_to: Literal["all", "local"] = Field(
        default="all",
        description="Who may read the page and the API while there is no token_file: all clients that reach the"
        " address, or local ones, on the same machine or through kubectl port-forward. /metrics, /healthz and /readyz"
        " are open to all.",
    )
    actions: bool = Field(
        default=_WEB.actions,
        description="Let operators approve proposals and start the switch that ends an outage from the page, and from"
        " links in notifications, which are valid once and for 15 minutes. Needs token_file; everyone with a token can"
        " act.",
    )
    tls: TlsSection | None = Field(
        default=None,
        description="PEM files with the certificate (followed by those of its authorities) and its key; read again"
        " after a renewal. Default: plain HTTP.",
        examples=[{"cert_file": "/etc/arc-monitor/tls/tls.crt", "key_file": "/etc/arc-monitor/tls/tls.key"}],
    )
    max_connections: int = Field(
        default=_WEB.max_connections,
        ge=8,
        le=10_000,
        description="Most concurrent connections per address. Each further one replaces an older one, idle ones first.",
    )
    request_timeout: PositiveDuration = Field(
        default=_WEB.request_timeout, description="Time to receive a complete request before the connection is closed."
    )
    answer_timeout: PositiveDuration = Field(
        default=_WEB.answer_timeout,
        description="Time for the client to read a response before the connection is closed.",
    )


_SETTINGS = WebhookSettings()


class WebhookSection(Section):
    """Receiver of ``workflow_job`` webhooks, with its own address."""

    secret_file: FilePath | None = Field(
        default=None,
        description="File with the webhook's secret, one per line, read again after a change. Use two lines during a"
        " rotation. Default: webhooks are off.",
        examples=["/etc/arc-monitor/webhook-secret"],
    )
    listen: Listen = Field(
        default=f"{_SETTINGS.host}:{_SETTINGS.port}",
        description="host:port that serves POST /webhooks/CONNECTION over plain HTTP; use a proxy for TLS.",
    )


_SLACK = SlackAccess("")
_PAGERDUTY = PagerDutyAccess("")
_WEBHOOK = WebhookAccess("")


class SlackBotSection(Section):
    """A bot of Slack with the scope ``chat:write``, which is a member of the channel."""

    token_file: FilePath = Field(description="file with the bot's token, xoxb-...")
    channel: Text = Field(description="id of the channel, such as C0123456789")


class SlackSection(Section):
    """Slack, through an incoming webhook."""

    url_file: FilePath = Field(description="file with the webhook's URL, which is a secret")
    severity: Severity = Field(
        default=_SLACK.severity,
        description="alerts below this severity are not sent",
    )
    bot: SlackBotSection | None = Field(
        default=None,
        description="token_file and channel of a bot, which keeps one message for each incident up to date, with all"
        " news in its thread; the webhook is used if Slack refuses the bot",
    )


class PagerDutySection(Section):
    """PagerDuty, through its Events API v2."""

    key_file: FilePath = Field(description="file with the integration key")
    url: WebUrl = Field(default=_PAGERDUTY.url, description="the EU's is https://events.eu.pagerduty.com")
    severity: Severity = Field(
        default=_PAGERDUTY.severity,
        description="alerts below this severity are not sent",
    )


class NotifyWebhookSection(Section):
    """A receiver of JSON in the format of Alertmanager's webhook."""

    url: WebUrl = Field(description="address of the receiver")
    token_file: FilePath | None = Field(default=None, description="file with a bearer token")
    basic_auth: BasicAuthSection | None = Field(
        default=None, description="username and password_file, instead of a token"
    )
    ca_file: FilePath | None = Field(default=None, description="PEM bundle; default: the system's")
    tls: TlsSection | None = Field(default=None, description="client certificate, for a receiver that requires one")
    severity: Severity = Field(
        default=_WEBHOOK.severity,
        description="alerts below this severity are not sent",
    )


class NotifySection(Section):
    """Receivers of each alert when it begins and when it ends."""

    slack: SlackSection | None = Field(
        default=None,
        description="Slack: url_file (a file with the incoming webhook's URL), severity (info, ticket or page: lower"
        " alerts are not sent). To update one message for each incident, add a bot:"
        " {token_file: /etc/arc-monitor/slack-bot, channel: C0123456789}.",
        examples=[{"url_file": "/etc/arc-monitor/slack-url", "severity": "ticket"}],
    )
    pagerduty: PagerDutySection | None = Field(
        default=None,
        description="PagerDuty Events v2: key_file (a file with the integration key), url, severity.",
        examples=[{"key_file": "/etc/arc-monitor/pagerduty-key", "severity": "page"}],
    )
    webhook: NotifyWebhookSection | None = Field(
        default=None,
        description="JSON in the format of Alertmanager's webhook: url, token_file, ca_file, severity.",
        examples=[{"url": "https://hooks.example/arc-monitor", "severity": "info"}],
    )


_STATUS_PAGE_ACCESS = StatusPageAccess()
_LOG_SETTINGS = LogSettings()


class StatusPageSection(Section):
    """GitHub's status page."""

    url: PageUrl = Field(default=_STATUS_PAGE_ACCESS.url, description="A Statuspage; ghe.com tenants have their own.")
    components: tuple[Text, ...] = Field(
        default=_STATUS_PAGE_ACCESS.components,
        description="The relevant components, by id or name: Actions and API Requests.",
    )
    poll: PositiveDuration = Field(
        default=_STATUS_PAGE_ACCESS.poll, description="Interval between two polls of the page."
    )


class AlertmanagerSection(Section):
    """Alertmanagers that get alerts directly."""

    urls: Distinct[WebUrl] = Field(
        default=(),
        description="All peers of the cluster, not a load balancer. Empty: alerts are not pushed.",
        examples=[["http://alertmanager-0.monitoring:9093"]],
    )
    token_file: FilePath | None = Field(
        default=None,
        description="File with a bearer token, for a proxy in front of them.",
        examples=["/etc/arc-monitor/alertmanager-token"],
    )
    basic_auth: BasicAuthSection | None = Field(
        default=None,
        description="Alertmanager's basic authentication: username and password_file.",
        examples=[{"username": "arc-monitor", "password_file": "/etc/arc-monitor/alertmanager-password"}],
    )
    ca_file: FilePath | None = Field(
        default=None,
        description="PEM bundle. Default: the system's.",
        examples=["/etc/arc-monitor/alertmanager-ca.pem"],
    )
    tls: TlsSection | None = Field(
        default=None,
        description="Client certificate, for an Alertmanager that requires one.",
        examples=[{"cert_file": "/etc/arc-monitor/client.crt", "key_file": "/etc/arc-monitor/client.key"}],
    )
    labels: dict[LabelName, str] = Field(
        default={},
        description="Labels for every alert. Repeat Prometheus' external_labels here, so that a pushed alert and the"
        " same one from a rule are deduplicated.",
        examples=[{"team": "ci"}],
    )
    page_url: WebUrl | None = Field(
        default=None,
        description="Public address of the status page, for links in alerts.",
        examples=["https://arc-monitor.example"],
    )
    grafana_url: WebUrl | None = Field(
        default=None,
        description="Public address of the Grafana with arc-monitor's dashboards, for links in alerts and in the"
        " chart's rules.",
        examples=["https://grafana.example"],
    )
    incidents: bool = Field(
        default=False,
        description="Push one alert for each incident, ArcMonitorIncident, instead of one for each fault.",
    )


class LogSection(Section):
    """The log, on standard error."""

    level: Literal["debug", "info", "warning", "error"] = Field(
        default=_LOG_SETTINGS.level,  # type: ignore[arg-type]  # the model's default is one of these words
        description="debug, info, warning or error.",
    )
    format: Literal["console", "json"] = Field(
        default=_LOG_SETTINGS.format,  # type: ignore[arg-type]
        description="console or json.",
    )


class TracingSection(Section):
    """Export of spans of cycles, polls, requests and switches."""

    endpoint: WebUrl | None = Field(
        default=None,
        description="An OTLP collector over HTTP, without /v1/traces. Default: no traces. Headers,"
        " certificates and sampling are set by OpenTelemetry's own environment variables.",
        examples=["http://otel-collector.monitoring:4318"],
    )


class KubernetesStoreSection(Section):
    """Location in the management cluster, the only API server that arc-monitor writes to."""

    namespace: KubernetesName = Field(description="namespace of the Lease and the ConfigMaps")
    name: KubernetesName = Field(
        default="arc-monitor", description="name of the Lease, and prefix of every ConfigMap's name"
    )
    kubeconfig: FilePath | None = Field(
        default=None, description="default: the file that KUBECONFIG names, or ~/.kube/config"
    )
    context: Text | None = Field(default=None, description="context of the kubeconfig")
    in_cluster: bool = Field(default=False, description="use the pod's own service account instead of a kubeconfig")


class StoreSection(Section):
    """Stored state: in a file, or in the management cluster."""

    sqlite: FilePath | None = Field(
        default=None,
        description="A file on a local disk, for one daemon on one machine. Commands that act need it too, so they must"
        f" run on that machine. Default, unless kubernetes is set: {DEFAULT_FILE}.",
        examples=[DEFAULT_FILE],
    )
    kubernetes: KubernetesStoreSection | None = Field(
        default=None,
        description="Instead of a file, for several replicas and for commands from anywhere: a Lease and ConfigMaps in"
        " one namespace of the management cluster. Keys: namespace, name (of the Lease; arc-monitor), and in_cluster,"
        " or kubeconfig and context. See docs/replicas.md.",
        examples=[{"namespace": "arc-monitor", "in_cluster": True}],
    )


_RECORDING = RecordingSettings()
OFF = "off"
"""Path value for ``recording: off``; write a file with that name as ./off."""


class RecordingSection(Section):
    """Observations and decisions, for ``replay`` and reports."""

    path: FilePath | None = Field(
        default=None,
        description="A file on a local disk. Default: recording.db beside the store's SQLite file; none with a"
        " store in Kubernetes.",
        examples=["/var/lib/arc-monitor/recording.db"],
    )
    max_age: PositiveDuration = Field(default=_RECORDING.max_age, description="Older data are deleted.")
    max_size: Size = Field(
        default=_RECORDING.max_size,
        description="If the file is larger, the oldest data are deleted in parts of ten minutes.",
        examples=["1GiB"],
    )


_TIMING = Timing()
_THRESHOLDS = Thresholds()


class TimingSection(Section):
    """Intervals, timeouts, and the allowed age of observations."""

    poll: PositiveDuration = Field(
        default=_TIMING.poll, description="Interval between two polls of one cluster or GitHub connection."
    )
    cycle: PositiveDuration | None = Field(
        default=None,
        description="Interval between two assessments of the observations. Default: poll / 3.",
        examples=["5s"],
    )
    request_timeout: PositiveDuration | None = Field(
        default=None,
        description="Timeout of a single request to GitHub or a cluster. Default: 10s, or two thirds of poll if that is"
        " less.",
        examples=["10s"],
    )
    lease: PositiveDuration = Field(
        default=_TIMING.lease,
        description="Duration of leadership without renewal. At least poll + 2 x request_timeout, so that slow"
        " responses do not cost it.",
    )
    quiet_start: Duration | None = Field(
        default=None,
        description="No switch starts this soon after a start or a change of leader. Default: the longer of"
        " 3 x poll and lease + request_timeout.",
        examples=["70s"],
    )
    freshness: PositiveDuration | None = Field(
        default=None,
        description="Older observations count as unknown. Default: 3 x poll.",
        examples=["45s"],
    )
    late: PositiveDuration | None = Field(
        default=None,
        description="After a cycle this late, or a clock jump of this size, observations count as unreliable for"
        " blind_hold. Default: the longer of 2s and poll / 2.",
        examples=["7500ms"],
    )
    blind_hold: Duration | None = Field(
        default=None,
        description="Time without switches after unreliable observations. Default: the longer of 30s and 2 x poll.",
        examples=["30s"],
    )


class ThresholdsSection(Section):
    """Limits from which a reading is a symptom."""

    churn_restarts: int = Field(
        default=_THRESHOLDS.churn_restarts, ge=2, le=1000, description="So many starts of a listener ..."
    )
    churn_window: PositiveDuration = Field(
        default=_THRESHOLDS.churn_window, description="... within this time are a crash loop."
    )
    listener_absent: PositiveDuration = Field(
        default=_THRESHOLDS.listener_absent, description="A listener without a pod for this long is missing."
    )
    listener_silent: PositiveDuration = Field(
        default=_THRESHOLDS.listener_silent,
        description="A running listener without log lines for this long hangs; it polls GitHub every 50s.",
    )
    session_grace: PositiveDuration = Field(
        default=_THRESHOLDS.session_grace, description="Time for a session to expire after its listener was killed."
    )
    pending_after: PositiveDuration = Field(
        default=_THRESHOLDS.pending_after,
        description="Runners that are pending for this long while jobs wait for them will not start.",
    )
    queue_age: PositiveDuration = Field(
        default=_THRESHOLDS.queue_age, description="A job that waits longer than this for a runner is user impact."
    )
    serving_window: PositiveDuration = Field(
        default=_THRESHOLDS.serving_window,
        description="A job that started within this time proves that a member serves.",
    )
    correlation_window: PositiveDuration = Field(
        default=_THRESHOLDS.correlation_window,
        description="Faults in several members that begin within this time are one fault, which no switch can fix.",
    )
    learn_starts: bool | None = Field(
        default=None,
        description="Fit pending_after to how long the runners of each scale set usually take to start. Default: unless"
        " pending_after, queue_age or serving_window is set.",
        examples=[True],
    )


_PACE = Pace()
_RESCUE = RescueSettings()


class AutomationSection(Section):
    """Limits and permissions across all pools."""

    kill_switch_file: FilePath | None = Field(
        default=None,
        description="While this file exists, arc-monitor writes nothing to GitHub, not even for an operator; its"
        " first line is shown as the reason.",
        examples=["/etc/arc-monitor/STOP"],
    )
    max_at_once: int = Field(
        default=_PACE.max_at_once,
        ge=1,
        le=1000,
        description="Most automatic switches that change gates at the same time.",
    )
    region_gap: Duration = Field(
        default=_PACE.region_gap,
        description="For this long after an automatic switch left a region, a switch out of another region is only"
        " proposed.",
    )
    rescue_repositories: tuple[RepositoryPattern, ...] = Field(
        default=_RESCUE.repositories,
        description="Repositories whose runs may be cancelled and re-run if a job is stranded; * matches any text."
        " Needs the permission 'Actions: write'. Default: all for pools with 'rescue: auto', none for the others.",
        examples=[("acme/web", "acme/service-*")],
    )
    rescue_max_age: PositiveDuration = Field(default=_RESCUE.max_age, description="Older runs are not re-run.")
    rescue_max_runs: int | None = Field(
        default=None,
        ge=1,
        le=1000,
        description=f"Most runs to re-run. Default: {_RESCUE.runs_per_command} per 'arc-monitor stranded --rescue', and"
        f" {_RESCUE.runs_per_switch} per switch with 'rescue: auto'.",
        examples=[50],
    )


def _off(value: Any) -> Any:
    return {"url": ""} if value == "off" else value


def _no_path(value: Any) -> Any:
    return {"path": OFF} if value == "off" else value


class Root(Section):
    """The whole file."""

    github: dict[Name, GitHubSection] = Field(
        min_length=1,
        description="The organisations on GitHub where the scale sets are registered, each with a name of your choice.",
    )
    clusters: dict[Name, ClusterSection] = Field(
        min_length=1,
        description="The Kubernetes clusters with ARC, each with a name of your choice. They are never written to.",
    )
    pools: dict[Name, PoolSection] = Field(
        min_length=1,
        description="What workflows use in runs-on, and the scale sets that serve it. Any key of 'defaults'"
        " may be set here too, for this pool only.",
    )
    defaults: PolicySection = Field(default=PolicySection(), description="The default policy of all pools.")
    timing: TimingSection = Field(
        default=TimingSection(), description="Intervals, timeouts, and the allowed age of observations."
    )
    thresholds: ThresholdsSection = Field(
        default=ThresholdsSection(),
        description="Limits from which a reading is a symptom; docs/detection.md has the evidence for each value.",
    )
    automation: AutomationSection = Field(
        default=AutomationSection(),
        description="Limits of automation across all pools, and permissions for stranded jobs.",
    )
    status_page: Annotated[StatusPageSection, BeforeValidator(_off)] = Field(
        default=StatusPageSection(),
        description="GitHub's status page, or 'off' (a GitHub Enterprise Server has none).",
    )
    alertmanager: AlertmanagerSection = Field(
        default=AlertmanagerSection(),
        description="Alertmanagers that get alerts directly, without waiting for a scrape.",
    )
    notify: NotifySection = Field(
        default=NotifySection(),
        description="Further receivers, for installations without Alertmanager; labels and links are as above.",
    )
    web: WebSection = Field(default=WebSection(), description="Metrics, API and status page; see docs/operations.md.")
    webhook: WebhookSection = Field(
        default=WebhookSection(),
        description="GitHub's workflow_job webhooks, which show for the whole organisation how long jobs wait and"
        " where they start; docs/github.md has the setup at GitHub.",
    )
    store: StoreSection = Field(default=StoreSection(), description="Storage of state that survives a restart.")
    recording: Annotated[RecordingSection, BeforeValidator(_no_path)] = Field(
        default=RecordingSection(),
        description="Observations and decisions for 'arc-monitor replay' and reports; 'off' turns it off.",
    )
    tracing: TracingSection = Field(
        default=TracingSection(), description="OpenTelemetry traces; needs 'pip install .[otel]' in a checkout."
    )
    log: LogSection = Field(default=LogSection(), description="The log goes to standard error.")
