"""The configuration reference tells numbers, sizes and durations apart, although all may be written as text."""

import pytest
from support.docs.pages import DOCS


@pytest.mark.parametrize(
    ("key", "kind"),
    [("objective_percent", "number"), ("runner_hour_price", "number"), ("max_size", "size"), ("cooldown", "duration")],
)
def test_key_has_its_type(key, kind):
    assert f"| `{key}` | {kind} |" in (DOCS / "reference" / "configuration.md").read_text("utf-8")
