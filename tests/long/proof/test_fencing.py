"""An exhaustive search of what the lease guard prevents; the documented guarantees depend on this table."""

import pytest
from support.proof.fencing import Rules, explore


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.parametrize(
    ("rules", "holds"),
    [
        pytest.param(Rules(lease_guard=False, quiet=0), False, id="no guard"),
        pytest.param(Rules(lease_guard=False, quiet=2), False, id="a quiet start alone is no fence"),
        pytest.param(Rules(lease_guard=True, quiet=0), True, id="the guard carries the proof"),
        pytest.param(Rules(lease_guard=True, quiet=2), True, id="guard and quiet start"),
        pytest.param(
            Rules(lease_guard=True, quiet=2, pause_before_send=True), False, id="no rule survives a pause before send"
        ),
    ],
)
def test_a_stale_write_lands_last_only_where_the_rules_allow_it(rules: Rules, *, holds: bool) -> None:
    """The last case is why gates are read back and corrected."""
    result = explore(rules)
    assert result.holds is holds, " / ".join(result.story)
    assert result.states > 1000


def test_the_shortest_failing_story_is_printed() -> None:
    """A violation is printed with the steps that lead to it."""
    story = explore(Rules(lease_guard=False)).story
    assert story[0].endswith("acquires")
    assert story[-1] == "epoch 1 lands"
    assert "epoch 2 lands" in story
