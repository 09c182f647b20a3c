"""The chart for one cluster: an image and one more value."""

import pytest
from support.helm.build import HELMS
from support.helm.chart import config_text, objects, of_kind, template, workload
from support.paths import ROOT

from monitor.config import parse

pytestmark = pytest.mark.real("helm")


def rendered(major, *values):
    values = ("image.repository=registry.example/arc-monitor", "rbac.watchThisCluster=true", *values)
    found = objects(template(options=[f"--set={value}" for value in values], major=major))
    return found, parse(config_text(found), "config.yaml")


@pytest.mark.parametrize("major", HELMS)
def test_one_value_monitors_this_cluster_with_a_read_only_role(major):
    found, settings = rendered(major)
    assert [access.in_cluster for access in settings.clusters.values()] == [True]
    assert (settings.discovery.enabled, settings.alertmanager.incidents, settings.web.local_only) == (True,) * 3
    [role] = of_kind(found, "ClusterRole")
    assert {verb for rule in role["rules"] for verb in rule["verbs"]} <= {"get", "list", "watch"}


@pytest.mark.parametrize("major", HELMS)
@pytest.mark.parametrize("more", [(), ("config.notify.slack.severity=page", "existingSecrets={slack}")])
def test_slack_and_token_are_read_from_their_secrets(major, more):
    github = ("githubSecret=github", "config.github.acme.url=https://github.com/acme")
    found, settings = rendered(major, "slackSecret=slack", *github, *more)
    [container] = workload(found)["spec"]["template"]["spec"]["containers"]
    slack, token = (mount["mountPath"] for mount in container["volumeMounts"] if "/secrets/" in mount["mountPath"])
    assert settings.notify.slack.url_file == f"{slack}/url"
    assert settings.notify.slack.severity == ("page" if more else "ticket")
    assert settings.notify.slack.digest
    assert settings.connections["acme"].token_file == f"{token}/token"


def test_older_values_keep_their_pools_and_alerts():
    settings = parse(config_text(objects(template(ROOT / "tests/real/helm/earlier/values.yaml"))), "config.yaml")
    assert (settings.discovery.enabled, settings.alertmanager.incidents) == (False, False)
