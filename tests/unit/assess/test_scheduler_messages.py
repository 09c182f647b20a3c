"""Which messages of the Kubernetes scheduler show that no pod at all can be scheduled. All are real formats."""

import pytest

from monitor.assess.checks import no_node_for_any_pod

PREEMPTION = "preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling."


@pytest.mark.parametrize(
    ("reasons", "rest", "for_every_pod"),
    [
        ("1 node(s) were unschedulable", f". no new claims to deallocate, {PREEMPTION}", True),
        ("1 node(s) were unschedulable", f". {PREEMPTION}.", True),
        ("1 node(s) were unschedulable", ".", True),
        ("1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }", f". {PREEMPTION}", True),
        ("1 node(s) had untolerated taint {node.kubernetes.io/not-ready: }, 2 node(s) were unschedulable", ".", True),
        ("1 node(s) had taint {node.kubernetes.io/not-ready: }, that the pod didn't tolerate", ".", True),
        ("1 node(s) had untolerated taint {gpu: }", f". {PREEMPTION}.", False),
        ("1 node(s) had untolerated taint(s)", f". no new claims to deallocate, {PREEMPTION}", False),
        ("1 Insufficient cpu, 2 node(s) were unschedulable", f". {PREEMPTION}", False),
        ("1 Insufficient nvidia.com/gpu", ".", False),
    ],
)
def test_only_cordoned_and_unready_nodes_count_for_every_pod(reasons, rest, for_every_pod):
    assert no_node_for_any_pod(f"0/3 nodes are available: {reasons}{rest}") == (reasons if for_every_pod else "")


@pytest.mark.parametrize(("message", "found"), [("no nodes available to schedule pods", True), ("", False)])
def test_message_without_reasons(message, found):
    assert bool(no_node_for_any_pod(message)) is found
