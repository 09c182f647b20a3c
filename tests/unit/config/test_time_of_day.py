"""The time of the digest: the daemon and the chart's schema accept the same forms."""

import json
import re

import pytest
from support.docs.pages import ROOT

from monitor.config import parse
from monitor.config.time_of_day import parse_time_of_day
from monitor.model.errors import ConfigError


def chart_accepts(text):
    schema = json.loads((ROOT / "deploy/chart/values.schema.json").read_text("utf-8"))
    return bool(re.search(schema["$defs"]["SlackSection"]["properties"]["digest"]["anyOf"][0]["pattern"], text))


@pytest.mark.parametrize(("text", "zone"), [("09:00 utc", "UTC"), ("9:00 europe/berlin", "Europe/Berlin")])
def test_zone_may_be_written_in_any_case(text, zone):
    assert str(parse_time_of_day(text).tzinfo).casefold() == zone.casefold()
    assert chart_accepts(text)


@pytest.mark.parametrize("text", ["9:00", "09:00", "'9:00'", "9am UTC", "24:00 UTC"])
def test_other_forms_are_refused_by_both_with_an_example(text):
    with pytest.raises(ConfigError, match="such as 09:00 UTC"):
        parse(f"clusters: {{eu: {{}}}}\nnotify:\n  slack:\n    url_file: u\n    digest: {text}\n", "config.yaml")
    assert not chart_accepts(text)
