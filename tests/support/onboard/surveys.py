"""Surveys for tests of the pure plan."""

from monitor.model.github import Repository, RunnerGroup, Visibility
from monitor.model.kubernetes import ClusterObservation, Controller, ScaleSet
from monitor.model.signal import Answer, Path, Signal
from monitor.model.urls import GitHubUrl
from monitor.onboard.setup.plan import make_plan
from monitor.onboard.setup.survey import Choices, Cluster, Progress, Survey
from monitor.onboard.setup.target import choose_target

URL = "https://github.com/acme"
DEFAULT = RunnerGroup(1, "Default", Visibility.ALL, default=True)


def group(number, name, *repositories, **more):
    entries = tuple(Repository(100 + index, f"acme/{each}") for index, each in enumerate(repositories))
    return RunnerGroup(number, name, Visibility.SELECTED, repositories=entries, **more)


def scale_set(name="linux", group="", *, number=None, created=0.0, release=None):
    release = name if release is None else release
    return ScaleSet(name, "runners", created, number, name, group, group, URL, "Running", "0.14.2", release=release)


def cluster(name, *scale_sets, strategy="immediate", **more):
    controller = Controller(
        "arc-gha-rs-controller", "arc-systems", "0.14.2", 2, 2, update_strategy=strategy, release="arc"
    )
    signal = Signal(Path.KUBERNETES, Answer.OK, 0.0)
    seen = ClusterObservation(name, 0.0, signal, scale_sets, controllers=(controller,))
    return Cluster(name, **{"context": name, "scale_sets": scale_sets, "seen": seen} | more)


def survey(*clusters, groups=(), url=URL):
    """Return a survey; by default of two clusters with one scale set, which is older in ``eu``."""
    clusters = clusters or (cluster("us", scale_set(created=9.0), metrics=True), cluster("eu", scale_set()))
    known = {each.name.casefold(): each for each in (DEFAULT, *groups)}
    return Survey("acme", GitHubUrl.parse(url), clusters, known, () if "enterprises" in url else ("web",))


def plan_for(found, layout=None, **progress):
    choices = Choices(layout) if "enterprises" in found.url.url else Choices(layout, (), "4711", 42)
    target = choose_target(found, choices)
    rights = {"actions": "write"}
    return make_plan(found, target, choices, Progress(**progress), permissions=rights, again="arc-monitor setup")
