"""Which texts name a run or a job."""

import pytest

from monitor.model.urls import JobAddress

HUB = "https://github.com"


@pytest.mark.parametrize(
    ("text", "address"),
    [
        (f"{HUB}/acme/web/actions/runs/7/job/9", JobAddress(HUB, "acme/web", 7, 9)),
        (f"{HUB}/acme/web/actions/runs/7/job/9?pr=3#step:4:1", JobAddress(HUB, "acme/web", 7, 9)),
        (f"{HUB}/acme/web/actions/runs/7/attempts/2", JobAddress(HUB, "acme/web", 7)),
        (f" {HUB}/acme/.github/actions/runs/7/ ", JobAddress(HUB, "acme/.github", 7)),
        (f"{HUB}/acme/web/runs/9", JobAddress(HUB, "acme/web", job=9)),
        (f"{HUB}/acme/web/pull/3/checks?check_run_id=9", JobAddress(HUB, "acme/web", job=9)),
        ("https://GHE.acme.example:8443/a/b/actions/runs/7", JobAddress("https://ghe.acme.example:8443", "a/b", 7)),
        ("https://me:secret@acme.ghe.com/a/b/actions/runs/7", JobAddress("https://acme.ghe.com", "a/b", 7)),
        ("acme/web#7", JobAddress("", "acme/web", number=7)),
        ("ghe.acme.example/acme/web#7", JobAddress("https://ghe.acme.example", "acme/web", number=7)),
        ("31415926535", JobAddress(number=31415926535)),
        *((text, None) for text in ("linux", "linux@east", "RunnersPending", "acme/web", "acme#7", "", "1x", "²")),
        *((f"{HUB}/{path}", None) for path in ("acme", "acme/web", "acme/web/actions", "acme/web/actions/runs/x")),
        *((f"{HUB}/{path}/actions/runs/1", None) for path in ("acme/..", "../web", "acme/w%2Feb", "acme/w b")),
        ("../..#1", None),
        ("https://[/a/b/actions/runs/1", None),
        ("file:///a/b/actions/runs/1", None),
    ],
)
def test_an_address_names_a_run_or_a_job(text, address):
    assert JobAddress.parse(text) == address
