"""kubectl and Helm for simulated clusters: they read through the cluster's API and write as an operator does.

Only the forms that the product prints are supported; any other form fails, and has to be added here. The output is
compared with that of the real kubectl by ``test_real_kubectl.py``.
"""

import json
import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

import yaml

from monitor.config.units import parse_duration
from monitor.sim.cluster.kube_objects import API_VERSION, API_VERSIONS, PLURALS
from monitor.sim.cluster.operator import Operator
from monitor.sim.servers.kube_api import KubeApi
from monitor.sim.servers.server import kube_apps
from monitor.sim.world import World

Json = dict[str, Any]

FLAGS = {
    "--no-headers",
    "-A",
    "-w",
    "--follow",
    "--timestamps",
    "--force",
    "--all-containers",
    "--prefix",
    "--show-managed-fields",
}
"""Options without a value."""

COLUMNS = {
    "autoscalingrunnersets": ("spec.minRunners", "spec.maxRunners", "status.currentRunners", "status.phase"),
    "autoscalinglisteners": ("spec.githubConfigUrl", "spec.autoscalingRunnerSetName"),
    "ephemeralrunnersets": ("spec.replicas", "status.currentReplicas", "status.phase"),
    "ephemeralrunners": (
        "spec.githubConfigUrl", "status.runnerId", "status.phase", "status.jobRepositoryName", "status.workflowRunId",
        "status.jobDisplayName", "status.message",
    ),
    "pods": ("status.phase", "spec.nodeName"),
    "events": ("lastTimestamp", "type", "reason", "involvedObject.name", "message"),
    "resourcequotas": ("spec.hard.pods",),
    "nodes": ("status.nodeInfo.kubeletVersion",),
    "deployments": ("status.readyReplicas", "status.replicas"),
}  # fmt: skip
"""What ``get`` prints of each kind besides the name: the columns of ARC's resource definitions and kubectl's own."""

KINDS = {singular.lower(): plural for plural, singular in PLURALS.items()}
KINDS |= {"resourcequota": "resourcequotas", "node": "nodes"}
"""Plural names by singular ones."""

POLL = 15.0


class Failed(Exception):  # noqa: N818 - what a command does
    """The command prints this error and exits with 1."""


@dataclass
class Words:
    """A command line, split into options and arguments."""

    rest: list[str] = field(default_factory=list)
    options: dict[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, arguments: list[str]) -> "Words":
        found, left = cls(), list(arguments)
        while left:
            word = left.pop(0)
            if not word.startswith("-") or word == "-":
                found.rest.append(word)
            elif "=" in word:
                name, _, value = word.partition("=")
                found.options[name] = value
            else:
                found.options[word] = "true" if word in FLAGS else left.pop(0)
        return found


def plural_of(kind: str) -> str:
    """Return the plural name of a kind as users type it."""
    name = kind.partition(".")[0].lower()
    return name if name in KINDS.values() else KINDS[name]


def at(obj: Json, path: str) -> str:
    """The value at a path such as ``.metadata.name``, as kubectl prints it."""
    found: Any = obj
    for name in re.split(r"(?<!\\)\.", path.strip("{}").lstrip(".")):
        found = found.get(name.replace("\\.", ".")) if isinstance(found, dict) else None
    return "" if found is None else found if isinstance(found, str) else json.dumps(found)


class Kubectl:
    """Runs the command lines of an operator who has all rights.

    Args:
        world: its clusters are the contexts.
        wait: lets time pass.
        clean_up: see ``Operator``.

    Attributes:
        writes: the requests with which the real kubectl changes the same objects.
    """

    def __init__(self, world: World, wait: Callable[[float], Awaitable[object]], clean_up: float) -> None:
        self._apis: dict[str, KubeApi] = kube_apps(world)
        self.operators = {name: Operator(arc, clean_up) for name, arc in world.arcs.items()}
        self._arcs = world.arcs
        self._wait = wait
        self.writes: list[str] = []

    async def kubectl(self, arguments: list[str]) -> str:
        """Run a kubectl command and return its output; raises Failed."""
        words = Words.of(arguments)
        verb, *rest = words.rest
        if verb == "config":
            return "\n".join(self._apis)
        context, namespace = self._context(words, "--context"), words.options.get("-n", "")
        return await getattr(self, f"_do_{verb}")(context, namespace, rest, words.options)

    def _context(self, words: Words, option: str) -> str:
        """Return the context that a command uses. The first cluster is the current one."""
        context = words.options.get(option, next(iter(self._apis)))
        if context not in self._apis:
            raise Failed(f'error: context "{context}" does not exist')
        return context

    async def helm(self, arguments: list[str]) -> str:
        """Run a Helm command and return its output; raises Failed."""
        words = Words.of(arguments)
        context = self._context(words, "--kube-context")
        sets = self._list(context, "autoscalingrunnersets", "", {})
        released = {
            (at(one, r"metadata.annotations.meta\.helm\.sh/release-namespace"),
             at(one, r"metadata.annotations.meta\.helm\.sh/release-name")): one["metadata"]
            for one in sets
        }  # fmt: skip
        if words.rest == ["list"]:
            return "\n".join(f"{name}\t{namespace}" for namespace, name in released)
        verb, name = words.rest
        assert verb == "uninstall", arguments
        found = released.get((words.options["-n"], name))
        if found is None:
            raise Failed(f"Error: uninstall: Release not loaded: {name}: release: not found")
        self.operators[context].delete("autoscalingrunnersets", found["namespace"], found["name"])
        return f'release "{name}" uninstalled'

    # Commands that read.

    def _answer(self, context: str, path: str, params: dict[str, str]) -> bytes:
        api = self._apis[context]
        try:
            reply = api.get(path, params, api.cluster.token)
        except (ConnectionRefusedError, ConnectionResetError) as error:
            raise Failed(f"The connection to the server {context} was refused: {error}") from error
        if reply.status != 200:
            raise Failed(f"Error from server: {json.loads(reply.body)['message']}")
        return reply.body

    def _path(self, plural: str, namespace: str) -> str:
        version = API_VERSIONS.get(plural, API_VERSION)
        root = f"/api/{version}" if version == "v1" else f"/apis/{version}"
        return f"{root}/namespaces/{namespace}/{plural}" if namespace else f"{root}/{plural}"

    def _list(self, context: str, plural: str, namespace: str, options: dict[str, str]) -> list[Json]:
        if plural == "nodes":
            names = {pod["spec"].get("nodeName") for pod in self._list(context, "pods", "", {})} - {None}
            return [{"metadata": {"name": name}} for name in sorted(names)]
        if plural == "resourcequotas":
            quota = self._arcs[context].runner_quota
            return [] if quota is None else [{"metadata": {"name": "runners"}, "spec": {"hard": {"pods": str(quota)}}}]
        params = {"labelSelector": options.get("-l", ""), "fieldSelector": options.get("--field-selector", "")}
        found = json.loads(self._answer(context, self._path(plural, namespace), params))["items"]
        return [self._whole(plural, one) for one in found]

    @staticmethod
    def _whole(plural: str, one: Json) -> Json:
        """The object with the fields that a real API server adds."""
        metadata = {"generation": 1, **one["metadata"]}
        return {
            "apiVersion": API_VERSIONS.get(plural, API_VERSION),
            "kind": PLURALS[plural],
            **one,
            "metadata": metadata,
        }

    def _one(self, context: str, plural: str, namespace: str, name: str) -> Json:
        return self._whole(plural, json.loads(self._answer(context, f"{self._path(plural, namespace)}/{name}", {})))

    def _named(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> list[tuple[str, Json]]:
        """The objects that ``KIND[,KIND] [NAME...]`` or ``KIND/NAME`` stands for, with their plural names."""
        kinds, *names = rest
        if "/" in kinds:
            kinds, _, name = kinds.partition("/")
            names = [name]
        plurals = [plural_of(kind) for kind in kinds.split(",")]
        if names:
            return [(plurals[0], self._one(context, plurals[0], namespace, name)) for name in names]
        return [(plural, one) for plural in plurals for one in self._list(context, plural, namespace, options)]

    async def _do_get(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        if "--raw" in options:
            path = options["--raw"].partition("?")[0]
            if path == "/metrics":  # an API server's own metrics, of which the simulated one has none
                self._answer(context, "/readyz", {})
                return "apiserver_flowcontrol_rejected_requests_total 0"
            return self._answer(context, path, {}).decode()
        found = self._named(context, namespace, rest, options)
        form, _, wanted = options.get("-o", "").partition("=")
        if form == "name":
            return "\n".join(
                f"{PLURALS[plural].lower()}{_group(plural)}/{one['metadata']['name']}" for plural, one in found
            )
        if form == "yaml":
            return yaml.safe_dump(found[0][1] if len(found) == 1 else [one for _, one in found])
        if form == "jsonpath":
            return "".join(at(one, wanted) for _, one in found)
        if form == "custom-columns":
            columns = [column.partition(":") for column in wanted.split(",")]
            lines = ["   ".join(at(one, path) or "<none>" for _, _, path in columns) for _, one in found]
            return "\n".join(lines if "--no-headers" in options else ["   ".join(one[0] for one in columns), *lines])
        assert form in {"", "wide"}, options
        label = options.get("-L", "").replace(".", "\\.")
        more = (f"metadata.labels.{label}",) if label else ()
        lines = [
            "   ".join([one["metadata"]["name"], *(at(one, path) for path in (*COLUMNS[plural], *more))])
            for plural, one in found
        ]
        return "\n".join(lines)

    async def _do_describe(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        found = self._named(context, namespace, rest, options)
        names = {one["metadata"]["name"] for _, one in found}
        events = [one for one in self._list(context, "events", namespace, {}) if one["involvedObject"]["name"] in names]
        return yaml.safe_dump([*(one for _, one in found), *(one["message"] for one in events)])

    async def _do_logs(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        if "-l" in options:
            pods = (
                pod for pod in self._list(context, "pods", namespace, options) if pod["status"]["phase"] != "Pending"
            )
            tail = {"--tail": options["--tail"]}
            return "".join([await self._do_logs(context, namespace, [pod["metadata"]["name"]], tail) for pod in pods])
        (name,) = rest
        if name.startswith("deployment/"):
            deployment = self._one(context, "deployments", namespace, name.partition("/")[2])
            selector = ",".join(map("=".join, deployment["spec"]["selector"]["matchLabels"].items()))
            pods = self._list(context, "pods", namespace, {"-l": selector})
            if not pods:
                raise Failed("error: timed out waiting for the condition")
            name = pods[0]["metadata"]["name"]
        params = {"timestamps": options.get("--timestamps", ""), "tailLines": options.get("--tail", "")}
        return self._answer(context, f"{self._path('pods', namespace)}/{name}/log", params).decode()

    async def _do_auth(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        del namespace, options
        assert rest[0] in {"whoami", "can-i"}, rest
        self._answer(context, "/version", {})
        return "yes"

    # Commands that write. Each takes an existing object.

    def _note(self, method: str, plural: str, one: Json) -> None:
        self.writes.append(f"{method} {self._path(plural, one['metadata']['namespace'])}/{one['metadata']['name']}")

    async def _do_delete(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        found = self._named(context, namespace, rest, options)
        if len(rest) < 2 or not found:
            raise Failed("error: resource(s) were provided, but no name was specified")
        for plural, one in found:
            self._note("DELETE", plural, one)
            self.operators[context].delete(plural, namespace, one["metadata"]["name"])
        if options.get("--wait") != "false":
            for plural, one in found:
                if plural == "autoscalingrunnersets":
                    await self._gone(context, namespace, plural, one["metadata"]["name"], 7200.0)
        return "\n".join(f'{plural} "{one["metadata"]["name"]}" deleted' for plural, one in found)

    async def _do_wait(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        assert options["--for"] == "delete", options
        ((kind, name),) = (one.split("/") for one in rest)
        await self._gone(context, namespace, plural_of(kind), name, parse_duration(options["--timeout"]))
        return f"{kind}/{name} condition met"

    async def _gone(self, context: str, namespace: str, plural: str, name: str, limit: float) -> None:
        waited = 0.0
        while self._arcs[context].cluster.get(plural, namespace, name) is not None:
            if waited >= limit:
                raise Failed(f"error: timed out waiting for the condition on {plural}/{name}")
            await self._wait(POLL)
            waited += POLL

    async def _do_annotate(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        kind, name, change = rest
        ((plural, one),) = self._named(context, namespace, [kind, name], options)
        self._note("PATCH", plural, one)
        assert (plural_of(kind), change) == ("autoscalingrunnersets", "runner-scale-set-id-"), rest
        self.operators[context].forget_id(namespace, name)
        return f"{kind}/{name} annotated"

    async def _do_patch(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        ((plural, one),) = self._named(context, namespace, rest, options)
        if plural == "pods":
            assert (options["--type"], json.loads(options["-p"])) == ("merge", {"metadata": {"finalizers": None}})
            self._note("PATCH", plural, one)
            if one["metadata"].get("finalizers"):
                self.operators[context].delete(plural, namespace, one["metadata"]["name"])
            return f"{rest[0]}/{rest[1]} patched"
        assert plural == "ephemeralrunnersets", rest
        assert (options["--type"], json.loads(options["-p"])) == ("merge", {"spec": {"replicas": 0, "patchID": 0}})
        self._note("PATCH", plural, one)
        self.operators[context].remove_idle(namespace, one["metadata"]["name"])
        return f"{rest[0]}/{rest[1]} patched"

    async def _do_rollout(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        action, *what = rest
        assert action == "restart", rest
        ((plural, one),) = self._named(context, namespace, what, options)
        self._note("PATCH", plural, one)
        self.operators[context].restart_controller()
        return f"{what} restarted"

    async def _do_scale(self, context: str, namespace: str, rest: list[str], options: dict[str, str]) -> str:
        self._named(context, namespace, rest, options)
        assert options["--replicas"] == "1", options
        self._arcs[context].start_controller()
        return f"{rest} scaled"


def _group(plural: str) -> str:
    version = API_VERSIONS.get(plural, API_VERSION)
    return f".{version.partition('/')[0]}" if "/" in version else ""
