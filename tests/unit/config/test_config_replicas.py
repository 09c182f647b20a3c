"""Which differences between the configurations of two replicas count."""

import pytest
from support.config.samples import MINIMAL, SOURCE

from monitor.config import parse
from monitor.config.load import differences

OTHERS = {
    "timing: {poll: 15s}": (),  # the default
    "web: {listen: '127.0.0.1:1'}\nlog: {level: debug}\nstore: {sqlite: other.db}": (),
    "automation: {kill_switch_file: /elsewhere}": (),
    "timing: {poll: 20s}": ("timing is not configured on the leader",),
    "defaults: {mode: auto}": ("defaults is not configured on the leader",),
}


@pytest.mark.parametrize(("more", "found"), OTHERS.items())
def test_sections_that_decide_are_compared(more: str, found: tuple[str, ...]) -> None:
    moved = MINIMAL.replace("token_file: token", "token_file: /a/token").replace("{context: eu}", "{kubeconfig: /a/eu}")
    leaders, own = parse(MINIMAL, SOURCE), parse(f"{moved}{more}\n", "/elsewhere/config.yaml")
    assert differences(own.parts, leaders.parts) == found


def test_differences_are_named_by_key() -> None:
    own, leaders = {"pools.a": "1", "pools.b": "1", "timing": "1"}, {"pools.b": "1", "pools.c": "1", "timing": "2"}
    assert differences(own, leaders) == (
        "pools.c is only configured on the leader",
        "pools.a is not configured on the leader",
        "timing is different",
    )
