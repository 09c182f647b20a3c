"""A pool with an active member and a standby on the one node: two namespaces stand for two clusters."""

import json
from typing import Any, Final

from support.cluster.installed import CONFIG, Installed
from support.cluster.node import SERVICES
from support.helm.chart import NAMESPACE

POOL: Final = "spill"
GROUPS: Final = {"active": "arc-active", "standby": "arc-standby"}
"""The runner group of each member, by its cluster, which is also its namespace."""

_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_KUBECONFIG = {
    "clusters": [
        {"name": "node", "cluster": {"server": f"https://{SERVICES}", "certificate-authority": f"{_ACCOUNT}/ca.crt"}}
    ],
    "users": [{"name": "pod", "user": {"tokenFile": f"{_ACCOUNT}/token"}}],
    "contexts": [{"name": "standby", "context": {"cluster": "node", "user": "pod"}}],
    "current-context": "standby",
}


ABSENT: Final = "127.0.0.1:5000/absent:1"
"""An image that can't be pulled, because nothing listens there."""


def configuration(confirm_after: str = "30m") -> dict[str, Any]:
    """Return the configuration. By default it only overflows: a failover needs a longer outage than a story has."""
    members = [{"cluster": cluster, "runner_group": group} for cluster, group in GROUPS.items()]
    pool = {"mode": "auto", "confirm_after": confirm_after, "canary_repositories": ["canary"], "members": members}
    return CONFIG | {
        "clusters": {
            "active": {"in_cluster": True, "runner_namespaces": ["active"]},
            "standby": {"kubeconfig": "/etc/arc-monitor/secrets/standby/config", "runner_namespaces": ["standby"]},
        },
        # Each change of the image restarts the listener, and the stories make several within minutes.
        "thresholds": CONFIG["thresholds"] | {"serving_window": "20s", "churn_restarts": 8},
        "pools": {POOL: pool},
    }


def install_with_broken_active_member(here: Installed) -> None:
    """Install both scale sets, the active one with an image that can't be pulled, and let the daemon watch them."""
    here.install(POOL, "active", group=GROUPS["active"], image=ABSENT)
    here.install(POOL, "standby", group=GROUPS["standby"])
    secret = {"metadata": {"name": "standby"}, "stringData": {"config": json.dumps(_KUBECONFIG)}}
    here.node.plane.ensure(f"/api/v1/namespaces/{NAMESPACE}/secrets", secret)
    here.configure_product(configuration(), "standby")
