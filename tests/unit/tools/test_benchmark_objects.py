"""The benchmarks enlarge the simulator's objects without changing what they mean."""

from benchmarks.full_objects import with_real_fields


def test_enlarged_pod_keeps_its_conditions_and_gets_none_from_before_its_creation():
    created = "2027-01-15T08:00:00Z"
    unready = {"type": "Ready", "status": "False", "lastTransitionTime": "2027-01-15T08:00:03Z"}
    pod = {
        "metadata": {"creationTimestamp": created},
        "spec": {"containers": [{"name": "runner"}]},
        "status": {"conditions": [unready], "containerStatuses": [{"name": "runner"}]},
    }
    conditions = with_real_fields("pods", pod)["status"]["conditions"]
    assert [condition for condition in conditions if condition["lastTransitionTime"] != created] == [unready]
