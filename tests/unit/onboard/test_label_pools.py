"""Which scale sets a common label joins into a pool."""

import pytest

from monitor.discover.label_pools import pool_labels
from monitor.model.kubernetes import ScaleSet


@pytest.mark.parametrize(
    ("installed", "pools"),
    [
        ("eu:linux us:linux", "linux linux"),
        ("eu:linux-eu,linux us:linux-us,Linux", "linux linux"),
        ("eu:linux us:linux-us,linux", "linux linux"),
        ("eu:linux-eu,x64,linux us:linux-us,linux,x64", "linux linux"),
        ("eu:linux,x64 us:linux,x64", "linux linux"),
        ("eu:a,self-hosted us:b,self-hosted", "a b"),
        ("eu:small,linux eu:large,linux us:small-us,linux", "small large small-us"),
        ("eu:gpu,fast us:gpu ap:build,fast", "gpu gpu build"),
        ("eu:a-eu,a,x64 us:a-us,a,x64 eu:b-eu,b,x64 us:b-us,b,x64", "a a b b"),
        ("eu:linux-eu,linux", "linux-eu"),
    ],
    ids=[
        "same name",
        "common label",
        "the label is one's name",
        "the label in the names wins",
        "same name stays the pool",
        "generic label",
        "two in one cluster",
        "a name is not split",
        "two pools",
        "one cluster",
    ],
)
def test_scale_sets_are_grouped_into_pools_by_label(installed, pools):
    def parsed(text):
        cluster, _, labels = text.partition(":")
        name, *more = labels.split(",")
        return cluster, ScaleSet(name, "runners", 0.0, 1, name, "", "", "", "", "", labels=tuple(more))

    assert pool_labels([parsed(text) for text in installed.split()]) == pools.split()
