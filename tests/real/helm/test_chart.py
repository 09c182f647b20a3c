"""The Helm chart: what it renders, what it refuses, and the plain manifests that are made of it."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.helm.build import HELMS, helm
from support.helm.chart import CHART, VALUES, Object, RefusedValues, config_text, objects, of_kind, template, workload
from support.helm.manifests import FOLDER, PLAIN, manifests

from monitor.cli.options import Exit
from monitor.config import load

pytestmark = pytest.mark.real("helm")

SINGLE, REPLICAS = VALUES["single"], VALUES["replicas"]
IMAGE = {"image__repository": '"registry.example/arc-monitor"'}
RELEASED = Path(__file__).with_name("values-0.1.0.yaml")
"""The defaults of the first release."""


def rendered(*values: Path, **changes: Any) -> list[Object]:
    return objects(template(*values, options=_set(changes)))


def _set(changes: dict[str, Any]) -> list[str]:
    return [part for key, value in changes.items() for part in ("--set-json", f"{key.replace('__', '.')}={value}")]


@pytest.mark.parametrize("major", HELMS)
@pytest.mark.parametrize("values", [None, *VALUES.values()], ids=["defaults", *VALUES])
def test_strict_lint_passes(values: Path | None, major: int) -> None:
    done = helm("lint", "--strict", str(CHART), *(("--values", str(values)) if values else ()), major=major)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "[WARNING]" not in done.stdout


@pytest.mark.parametrize("values", VALUES.values(), ids=VALUES)
def test_every_helm_renders_the_same(values: Path) -> None:
    first, *others = [objects(template(values, major=major)) for major in HELMS]
    assert all(other == first for other in others)


@pytest.mark.parametrize("values", VALUES.values(), ids=VALUES)
def test_the_daemon_accepts_the_rendered_configuration(values: Path, tmp_path: Path) -> None:
    path = tmp_path / "config.yaml"
    path.write_text(config_text(rendered(values)), "utf-8")
    settings = load(path)
    assert {"eu-west", "us-east"} <= set(settings.clusters)


def test_single_replica_uses_a_disk_and_several_share_state_in_kubernetes() -> None:
    one, several = rendered(SINGLE), rendered(REPLICAS)

    assert workload(one)["kind"] == "StatefulSet"
    [claim] = workload(one)["spec"]["volumeClaimTemplates"]
    assert claim["metadata"]["name"] == "data"
    assert of_kind(one, "Role") == of_kind(one, "PodDisruptionBudget") == []
    assert workload(one)["spec"]["template"]["spec"]["automountServiceAccountToken"] is False

    assert workload(several)["kind"] == "Deployment"
    store = {"namespace": "arc-monitor", "name": "arc-monitor-state", "in_cluster": True}
    assert yaml.safe_load(config_text(several))["store"] == {"kubernetes": store}
    state, operator = of_kind(several, "Role")
    assert [rule["resources"] for rule in state["rules"]] == [["configmaps"], ["leases"]]
    assert operator["rules"][1]["resourceNames"] == ["arc-monitor-state-requests"]
    assert workload(several)["spec"]["template"]["spec"]["automountServiceAccountToken"] is True
    assert of_kind(several, "PodDisruptionBudget")
    spread = workload(several)["spec"]["template"]["spec"]["topologySpreadConstraints"]
    assert [each["topologyKey"] for each in spread] == ["topology.kubernetes.io/zone", "kubernetes.io/hostname"]


@pytest.mark.parametrize("values", VALUES.values(), ids=VALUES)
def test_selectors_match_daemon_pods_but_not_the_test_pod(values: Path) -> None:
    found = rendered(values)
    pod = workload(found)["spec"]["template"]["metadata"]["labels"]
    [check] = of_kind(found, "Pod")
    selectors = [
        workload(found)["spec"]["selector"]["matchLabels"],
        *(one["spec"]["selector"] for one in of_kind(found, "Service")),
        *(one["spec"]["selector"]["matchLabels"] for one in of_kind(found, "PodDisruptionBudget")),
    ]
    for selector in selectors:
        assert selector.items() <= pod.items()
        assert not selector.items() <= check["metadata"]["labels"].items()
    [service] = of_kind(found, "Service")
    for monitor in of_kind(found, "ServiceMonitor"):
        assert monitor["spec"]["selector"]["matchLabels"].items() <= service["metadata"]["labels"].items()


def test_a_changed_configuration_restarts_pods_by_default() -> None:
    def annotations(**changes: str) -> dict[str, str]:
        found: dict[str, str] = workload(rendered(SINGLE, **changes))["spec"]["template"]["metadata"]["annotations"]
        return found

    checksum = annotations()["checksum/config"]
    assert annotations(config__pools__linux__mode='"auto"')["checksum/config"] != checksum
    assert annotations(resources="{}")["checksum/config"] == checksum
    assert "checksum/config" not in annotations(restartOnConfigChange="false")


@pytest.mark.parametrize("values", VALUES.values(), ids=VALUES)
def test_reusing_values_of_the_first_release_renders_the_same(values: Path, tmp_path: Path) -> None:
    """With ``helm upgrade --reuse-values`` the old defaults replace ours, so that new values are not there at all."""
    chart = tmp_path / "arc-monitor"
    shutil.copytree(CHART, chart)
    shutil.copy(RELEASED, chart / "values.yaml")
    found = {(one["kind"], one["metadata"]["name"]): one for one in objects(template(values, chart=chart))}
    ours = {(one["kind"], one["metadata"]["name"]): one for one in rendered(values)}
    del workload(ours.values())["spec"]["revisionHistoryLimit"]
    assert found == ours


def test_the_pod_of_helm_test_runs_where_the_daemon_runs() -> None:
    found = rendered(VALUES["everything"], hostAliases='[{"ip": "192.0.2.1", "hostnames": ["ghes.example"]}]')
    [check], pod = of_kind(found, "Pod"), workload(found)["spec"]["template"]
    alike = {"tolerations", "nodeSelector", "affinity", "priorityClassName", "hostAliases", "imagePullSecrets"}
    alike |= {"serviceAccountName", "automountServiceAccountToken", "securityContext"}
    assert {key: check["spec"][key] for key in alike} == {key: pod["spec"][key] for key in alike}
    assert check["metadata"]["labels"]["team"] == pod["metadata"]["labels"]["team"]
    assert check["metadata"]["annotations"]["helm.sh/hook-delete-policy"] == "before-hook-creation"


def test_endpoint_values_override_the_defaults() -> None:
    [monitor] = of_kind(
        rendered(REPLICAS, serviceMonitor__endpoint='{"interval": "1m", "honorLabels": false}'), "ServiceMonitor"
    )
    [endpoint] = monitor["spec"]["endpoints"]
    assert (endpoint["interval"], endpoint["honorLabels"], endpoint["path"]) == ("1m", False, "/metrics")


def test_store_is_copied_before_the_daemon_starts() -> None:
    found = rendered(SINGLE, config__store="null", moveStoreFrom='"/var/lib/arc-monitor/state.db"')
    pod = workload(found)["spec"]["template"]["spec"]
    [move] = pod["initContainers"]
    assert move["args"][:4] == [
        "store",
        "copy",
        "/var/lib/arc-monitor/state.db",
        "kubernetes:arc-monitor/arc-monitor-state",
    ]
    assert pod["automountServiceAccountToken"] is True
    back = rendered(SINGLE, moveStoreFrom='"kubernetes:arc-monitor/arc-monitor-state"')
    assert workload(back)["spec"]["template"]["spec"]["automountServiceAccountToken"] is True
    assert of_kind(back, "Role")


def test_plain_manifests_apply_where_there_is_no_prometheus_operator() -> None:
    for name in ("single", "replicas"):
        versions = {one["apiVersion"] for one in objects((FOLDER / f"{name}.yaml").read_text("utf-8"))}
        assert not any(version.startswith("monitoring.coreos.com") for version in versions)


def test_mounts_match_the_paths_in_the_configuration() -> None:
    found = rendered(VALUES["everything"])
    pod = workload(found)["spec"]["template"]["spec"]
    [container] = [one for one in pod["containers"] if one["name"] == "arc-monitor"]
    volumes = {one["name"]: one for one in pod["volumes"]}
    mounts = {one["mountPath"]: one["name"] for one in container["volumeMounts"]}
    named = {
        str(Path(path).parent) for path in re.findall(r"/etc/arc-monitor/(?:secrets|kube)[^\s,}]+", config_text(found))
    }
    assert len(named) == 6
    for folder in named:
        assert volumes[mounts[folder]]["secret"]["secretName"] == Path(folder).name
    assert container["securityContext"]["readOnlyRootFilesystem"] is True
    assert {"/tmp", "/var/lib/arc-monitor"} <= set(mounts)
    ports = {one["name"]: one["containerPort"] for one in container["ports"]}
    assert ports == {"http": 9630, "metrics": 9632, "webhook": 9631}
    assert {container[f"{probe}Probe"]["httpGet"]["scheme"] for probe in ("startup", "liveness", "readiness")} == {
        "HTTPS"
    }
    [monitor] = of_kind(found, "ServiceMonitor")
    [endpoint] = monitor["spec"]["endpoints"]
    assert (endpoint["port"], endpoint["scheme"]) == ("metrics", "https")
    assert container["image"].startswith("registry.example/ci/arc-monitor@sha256:")


@pytest.mark.parametrize(
    ("status", "passed"), [(Exit.OK, True), (Exit.CHECK_UNKNOWN, True), (Exit.CHECK_FAILED, False), (Exit.ERROR, False)]
)
def test_helm_test_fails_on_failed_checks_but_not_on_unknown_ones(tmp_path: Path, status: Exit, passed: bool) -> None:
    [check] = of_kind(rendered(SINGLE), "Pod")
    program = tmp_path / "arc-monitor"
    program.write_text(f'#!/bin/sh\n[ "$*" = check ] && exit {status.value}\n', "utf-8")
    program.chmod(0o700)
    environ = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = subprocess.run(check["spec"]["containers"][0]["command"], env=environ, check=False)
    assert (done.returncode == 0) is passed


def test_rules_and_dashboards_are_those_of_the_repository() -> None:
    found = rendered(REPLICAS)
    [rule] = of_kind(found, "PrometheusRule")
    alerts = yaml.safe_load((CHART.parents[1] / "alerts" / "arc-monitor.rules.yaml").read_text("utf-8"))
    assert rule["spec"] == alerts
    dashboards = {
        name: text
        for one in of_kind(found, "ConfigMap")
        if one["metadata"]["labels"].get("grafana_dashboard") == "1"
        for name, text in one["data"].items()
    }
    files = {path.name: path.read_text("utf-8") for path in (CHART.parents[1] / "dashboards").glob("*.json")}
    assert {name: text.strip() for name, text in dashboards.items()} == {
        name: text.strip() for name, text in files.items()
    }


def test_the_rules_link_to_the_grafana_of_the_configuration() -> None:
    found = rendered(REPLICAS, config__alertmanager__grafana_url='"https://grafana.example/"')
    [rule] = of_kind(found, "PrometheusRule")
    alerts = [each for group in rule["spec"]["groups"] for each in group["rules"] if "alert" in each]
    links = {alert["annotations"]["dashboard"].rpartition("/")[0] for alert in alerts}
    assert links == {"https://grafana.example/d"}


def test_runbook_links_lead_to_the_page_of_the_configuration() -> None:
    found = str(
        rendered(REPLICAS, config__alertmanager__page_url='"https://monitor.example/"', dashboards__enabled="true")
    )
    assert set(re.findall(r"(https?://[^/]+)/docs/runbooks/", found)) == {"https://monitor.example"}


@pytest.mark.parametrize(
    ("ingress", "changes", "page_url"),
    [
        ({"hosts": [{"host": "a.example"}]}, {}, "http://a.example"),
        (
            {
                "hosts": [{"host": "b.example", "port": "webhook"}, {"host": "a.example"}],
                "tls": [{"hosts": ["*.example"]}],
            },
            {},
            "https://a.example",
        ),
        ({"hosts": [{"host": "a.example", "path": "/metrics"}, {"host": "*.example"}]}, {}, None),
        ({"hosts": [{"host": "a.example"}], "enabled": False}, {}, None),
        ({"hosts": [{"host": "a.example"}]}, {"config__alertmanager__page_url": '"https://own"'}, "https://own"),
        ({"hosts": [{"host": "a.example"}]}, {"config__web__actions": "true"}, None),
    ],
)
def test_page_url_defaults_to_the_ingress_host(ingress, changes, page_url):
    found = rendered(REPLICAS, ingress=json.dumps({"enabled": True} | ingress), **changes)
    assert yaml.safe_load(config_text(found)).get("alertmanager", {}).get("page_url") == page_url
    assert not page_url or f"{page_url}/docs/runbooks/" in str(of_kind(found, "PrometheusRule"))


def test_service_monitor_adds_the_installation_to_its_own_relabelings() -> None:
    own = {"targetLabel": "team", "replacement": "ci"}
    found = rendered(
        REPLICAS,
        config__alertmanager__labels='{"installation": "a"}',
        serviceMonitor__endpoint=json.dumps({"relabelings": [own]}),
    )
    [endpoint] = of_kind(found, "ServiceMonitor")[0]["spec"]["endpoints"]
    assert endpoint["relabelings"] == [own, {"targetLabel": "installation", "replacement": "a"}]


INGRESS = '{"enabled": true, "hosts": [{"host": "a.example", "port": "%s"}]}'
FROM = '{"enabled": true, "from": [{"podSelector": {}}]}'


@pytest.mark.parametrize(
    ("changes", "open_to", "expected"),
    [
        ({}, "local", "only through kubectl port-forward"),
        ({"ingress": INGRESS % "webhook"}, "local", "only through kubectl port-forward"),
        ({"networkPolicy__enabled": "true"}, "local", "only through kubectl port-forward"),
        ({"ingress": INGRESS % "http"}, None, "anyone who can reach port 9630"),
        ({"service__type": '"LoadBalancer"'}, None, "anyone who can reach port 9630"),
        ({"networkPolicy": FROM}, None, "anyone who can reach port 9630"),
        ({"config__web__open_to": '"all"'}, "all", "anyone who can reach port 9630"),
        ({"config__web__token_file": '"/t"'}, None, "status page and API require a token from /t."),
        (
            {"config__web": '{"token_file": "/t", "actions": true}'},
            None,
            "Anyone with a token can also approve and start switches",
        ),
    ],
)
def test_status_page_is_exposed_only_on_request(changes: dict[str, Any], open_to: str | None, expected: str) -> None:
    web = yaml.safe_load(config_text(rendered(SINGLE, **changes)))["web"]
    assert (web["listen"], web.get("open_to")) == ("0.0.0.0:9630", open_to)
    done = helm("install", "a", str(CHART), "--dry-run=client", "--values", str(SINGLE), *_set(changes))
    assert expected in done.stdout, done.stderr


@pytest.mark.parametrize(
    ("values", "changes", "expected"),
    [
        (SINGLE, {"replicas": "2"}, "replicas is 2, but config.store.sqlite supports only one replica"),
        (SINGLE, {"persistence__enabled": "false"}, "config.store.sqlite needs a persistent volume"),
        (
            SINGLE,
            {"config__store__sqlite": '"/data/state.db"'},
            "/data/state.db, which is not on the persistent volume",
        ),
        (SINGLE, {"config__web__listen": '"127.0.0.1:9630"'}, "config.web.listen is 127.0.0.1:9630"),
        (SINGLE, {"config__web__listen": '"localhost:9630"'}, "config.web.listen is localhost:9630"),
        (SINGLE, {"config__web__listen": '"[::1]:9630"'}, "Use 0.0.0.0:9630"),
        (VALUES["everything"], {"config__web__metrics_listen": '"127.0.0.1:1"'}, "config.web.metrics_listen is"),
        (VALUES["everything"], {"config__webhook__listen": '"127.0.0.1:1"'}, "config.webhook.listen is 127.0.0.1:1"),
        (VALUES["everything"], {"ingress__hosts": "[]"}, "ingress.hosts is empty"),
        (SINGLE, {"config__web__token_file": '"/t"', "config__web__open_paths": '["/metrics"]'}, "include /healthz"),
        (None, {**IMAGE, "existingConfigMap": '"fleet"'}, "Copy its 'store' section to config.store"),
        (None, IMAGE, "set rbac.watchThisCluster to true"),
        (None, {**IMAGE, "rbac__watchThisCluster": "true", "githubSecret": '"t"'}, "exactly one connection"),
        (SINGLE, {"config__notify": '{"slack": {"severity": "page"}}'}, "has no url_file"),
        (SINGLE, {"config__github": "null"}, "config.pools needs it"),
        (None, {**IMAGE, "config": "null"}, "config.clusters is empty"),
        (None, {}, "image.repository is required"),
        (
            SINGLE,
            {"persistence__existingClaim": '"disk"', "replicas": "2", "config__store": "null"},
            "existingClaim supports only one replica",
        ),
        (REPLICAS, {"moveStoreFrom": '"/var/lib/arc-monitor/state.db"'}, "Keep persistence.enabled set to true"),
        (SINGLE, {"resources": '{"limit": {"memory": "1Gi"}}'}, "limit"),
        (SINGLE, {"tolerations": '[{"Key": "infra"}]'}, "/tolerations/0"),
        (SINGLE, {"replicaCount": "2"}, "replicaCount"),
        (SINGLE, {"config__pools__linux__mod": '"auto"'}, "mod"),
        (SINGLE, {"config__pools__linux__mode": '"automatic"'}, "/config/pools/linux/mode"),
        (SINGLE, {"image__digest": '"sha256:abc"'}, "/image/digest"),
        (SINGLE, {"existingSecrets": '[{"name": "x"}]'}, "/existingSecrets/0"),
    ],
)
def test_invalid_values_are_rejected_in_one_line(values: Path | None, changes: dict[str, Any], expected: str) -> None:
    with pytest.raises(RefusedValues) as refused:
        rendered(*([values] if values else []), **changes)
    assert expected in str(refused.value)


@pytest.mark.parametrize("asked", [True, False])
def test_listener_metrics_need_an_extra_permission(*, asked: bool) -> None:
    here = json.dumps({"region": "eu", "in_cluster": True, "listener_metrics": asked})
    roles = of_kind(rendered(REPLICAS, **{"config__clusters__eu-west": here}), "ClusterRole")
    rights = [right for role in roles for rule in role["rules"] for right in rule["resources"]]
    assert ("pods/proxy" in rights) is asked


def test_probes_use_the_metrics_port() -> None:
    container = workload(rendered(VALUES["everything"]))["spec"]["template"]["spec"]["containers"][0]
    assert {container[f"{name}Probe"]["httpGet"]["port"] for name in ("startup", "liveness", "readiness")} == {
        "metrics"
    }


def test_existing_configmap_replaces_the_generated_one() -> None:
    store = '{"kubernetes": {"namespace": "default", "name": "fleet-state", "in_cluster": true}}'
    found = rendered(existingConfigMap='"fleet"', config__store=store, **IMAGE)
    assert of_kind(found, "ConfigMap") == []
    volumes = workload(found)["spec"]["template"]["spec"]["volumes"]
    assert {"name": "config", "configMap": {"name": "fleet"}} in volumes


@pytest.mark.parametrize("name", PLAIN)
def test_plain_manifests_are_up_to_date(name: str) -> None:
    path = FOLDER / f"{name}.yaml"
    assert path.read_text("utf-8") == manifests()[path], "out of date: run `make manifests`"
