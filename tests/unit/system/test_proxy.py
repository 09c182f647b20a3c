import pytest

from monitor.system.network import environment_proxy

PROXY = "http://proxy.example:3128"


@pytest.mark.parametrize(
    ("url", "through"),
    [
        ("https://api.github.com", True),
        ("https://10.20.0.1:6443", False),
        ("https://eu.clusters.example:6443", False),
        ("https://192.0.2.7:6443", True),
        # Go's rule, and so that of kubectl and ARC: requests to this machine never use a proxy.
        ("https://127.0.0.1:9630", False),
        ("https://127.8.9.1", False),
        ("https://localhost:9630", False),
        ("https://[::1]:9630", False),
    ],
)
def test_environment_proxy_is_used_only_for_remote_hosts_outside_no_proxy(
    monkeypatch: pytest.MonkeyPatch, url: str, *, through: bool
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", PROXY)
    monkeypatch.setenv("NO_PROXY", "10.0.0.0/8,.clusters.example")
    assert environment_proxy(url) == (PROXY if through else "")
