"""``helm upgrade`` at a real API server keeps the access to the page that an installation had."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from support.helm.build import HELMS, NEWEST, helm
from support.helm.chart import CHART, NAMESPACE, RELEASE
from support.helm.cluster import Cluster, prepared
from support.kube.controlplane import ADMIN, ControlPlane, find_assets

pytestmark = [pytest.mark.real("kube-apiserver"), pytest.mark.real("helm"), pytest.mark.slow]

EARLIER = Path(__file__).with_name("earlier")
OPEN, CLOSED = "anyone who can reach port 9630", "only through kubectl port-forward"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    assets = find_assets()
    assert assets is not None
    with ControlPlane(assets, tmp_path_factory.mktemp("management")) as started:
        yield prepared(started)


class Release:
    """One Helm release in the cluster."""

    def __init__(self, cluster: Cluster, folder: Path) -> None:
        self._cluster, self._folder = cluster, folder
        self._kubeconfig = cluster.plane.kubeconfig(folder / "admin", ADMIN)
        self.major = NEWEST

    def run(self, *words: str) -> str:
        done = helm(*words, "--namespace", NAMESPACE, "--kubeconfig", str(self._kubeconfig), major=self.major)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def upgrade(self, *changes: str, chart: Path = CHART) -> str:
        """Install or upgrade with the usual values and these changes; return Helm's notes."""
        options = [f"--set={change}" for change in changes]
        return self.run("upgrade", "--install", RELEASE, str(chart), f"--values={EARLIER / 'values.yaml'}", *options)

    def install(self, origin: str) -> None:
        """Install today's chart for "new"; otherwise the objects that an earlier chart rendered."""
        chart = CHART
        if origin != "new":
            chart = self._folder / "chart"
            (chart / "templates").mkdir(parents=True)
            shutil.copy(CHART / "Chart.yaml", chart)
            shutil.copy(EARLIER / f"{origin}.yaml", chart / "templates")
        self.upgrade(chart=chart)

    def open_to(self, name: str = RELEASE) -> str:
        """Return the daemon's effective ``web.open_to``."""
        found = self._cluster.plane.request("GET", f"/api/v1/namespaces/{NAMESPACE}/configmaps/{name}")
        return str(yaml.safe_load(found["data"]["config.yaml"])["web"].get("open_to", "all"))


@pytest.fixture
def release(cluster: Cluster, tmp_path: Path) -> Iterator[Release]:
    made = Release(cluster, tmp_path)
    yield made
    made.run("uninstall", RELEASE, "--ignore-not-found")


@pytest.mark.parametrize("major", HELMS)
@pytest.mark.parametrize(
    ("origin", "open_to", "notes"), [("open", "all", OPEN), ("closed", "local", CLOSED), ("new", "local", CLOSED)]
)
def test_upgrades_with_unchanged_values_keep_the_access(
    release: Release, major: int, origin: str, open_to: str, notes: str
) -> None:
    release.major = major
    release.install(origin)
    assert release.open_to() == open_to
    for _ in range(2):
        assert notes in release.upgrade()
        assert release.open_to() == open_to


@pytest.mark.parametrize(
    ("origin", "change", "meanwhile"),
    [
        ("open", "config.web.open_to=local", "local"),
        ("open", "config.web.token_file=/token", "all"),
        ("closed", "config.web.open_to=all", "all"),
        ("new", "service.type=NodePort", "all"),
    ],
)
def test_values_override_the_access_and_their_removal_closes_the_page(
    release: Release, origin: str, change: str, meanwhile: str
) -> None:
    release.install(origin)
    release.upgrade(change)
    assert release.open_to() == meanwhile
    release.upgrade()
    assert release.open_to() == "local"


def test_renamed_installation_stays_open_and_must_name_where_its_state_is(release: Release) -> None:
    release.install("open")
    with pytest.raises(AssertionError, match="Set moveStoreFrom to kubernetes:arc-monitor/arc-monitor-state"):
        release.upgrade("fullnameOverride=renamed")
    release.upgrade("fullnameOverride=renamed", "moveStoreFrom=nothing")
    assert release.open_to("renamed") == "all"


def test_rollback_restores_an_open_installation(release: Release) -> None:
    release.install("open")
    release.upgrade("config.web.open_to=local")
    release.run("rollback", RELEASE, "1")
    release.upgrade()
    assert release.open_to() == "all"
