"""JSON fields that are read from GitHub's APIs and webhooks.

Actions service: names as in ``actions/scaleset`` types.go; fields that the service may omit are optional.

Webhooks: names as in GitHub's schema (``@octokit/openapi-webhooks`` 12.1.0); ``runner_*`` are null, or 0, until a
runner has taken the job.
"""

from datetime import datetime
from typing import Annotated

import msgspec

from monitor.model.github import (
    Repository,
    RunnerGroup,
    ServiceGroup,
    ServiceScaleSet,
    ServiceStatistics,
    Variable,
    Visibility,
)


class RepositoryShape(msgspec.Struct, frozen=True):
    """One entry of a runner group's access list."""

    id: int
    full_name: str
    private: bool = False

    def value(self) -> Repository:
        """Return the repository as a model value."""
        return Repository(self.id, self.full_name)


class OrganizationShape(msgspec.Struct, frozen=True):
    """One entry of the access list of an enterprise's runner group."""

    id: int
    login: str

    def value(self) -> Repository:
        """Return the organisation as an entry of an access list."""
        return Repository(self.id, self.login)


class VariableShape(msgspec.Struct, frozen=True):
    """An Actions variable; only an organisation's has a visibility."""

    name: str
    value: str
    visibility: str | None = None

    def variable(self) -> Variable:
        """Return the variable as a model value; raise ValueError for an unknown visibility."""
        return Variable(self.name, self.value, Visibility(self.visibility) if self.visibility else None)


class GroupShape(msgspec.Struct, frozen=True):
    """A runner group of an organisation or an enterprise (REST ``runner-groups-org``, ``runner-groups-enterprise``)."""

    id: int
    name: str
    visibility: str
    default: bool = False
    inherited: bool = False
    allows_public_repositories: bool = False
    restricted_to_workflows: bool = False
    selected_workflows: list[str] | None = None
    workflow_restrictions_read_only: bool = False

    def value(self, repositories: tuple[Repository, ...] | None = None) -> RunnerGroup:
        """Return the group as a model value; raise ValueError for an unknown visibility."""
        visibility = Visibility(self.visibility)
        return RunnerGroup(
            id=self.id,
            name=self.name,
            visibility=visibility,
            default=self.default,
            inherited=self.inherited,
            allows_public_repositories=self.allows_public_repositories,
            restricted_to_workflows=self.restricted_to_workflows,
            selected_workflows=tuple(self.selected_workflows or ()),
            workflow_restrictions_read_only=self.workflow_restrictions_read_only,
            repositories=repositories if visibility is Visibility.SELECTED else (),
        )


class RunnerShape(msgspec.Struct, frozen=True):
    """A runner. Its status is eventually consistent and sometimes wrong both ways; an offline one has no version."""

    id: int
    status: str
    busy: bool = False
    runner_group_id: int | None = None
    name: str = ""
    version: str | None = None


class MetaShape(msgspec.Struct, frozen=True):
    """``/meta``; only GHES reports its version."""

    installed_version: str = ""


Count = Annotated[int, msgspec.Meta(ge=0)]


class RegistrationTokenShape(msgspec.Struct, frozen=True):
    """``POST .../actions/runners/registration-token``."""

    token: str


class AdminConnectionShape(msgspec.Struct, frozen=True):
    """``POST /actions/runner-registration``: URL and token of the Actions service."""

    url: str
    token: str


class ServiceGroupShape(msgspec.Struct, frozen=True, rename="camel"):
    """A runner group."""

    id: int
    name: str
    is_default_group: bool = False

    def value(self) -> ServiceGroup:
        """Return the group as a model value."""
        return ServiceGroup(self.id, self.name, self.is_default_group)


class StatisticsShape(msgspec.Struct, frozen=True, rename="camel"):
    """A scale set's counters."""

    total_available_jobs: Count | None = None
    total_acquired_jobs: Count | None = None
    total_assigned_jobs: Count | None = None
    total_running_jobs: Count | None = None
    total_registered_runners: Count | None = None
    total_busy_runners: Count | None = None
    total_idle_runners: Count | None = None

    def value(self) -> ServiceStatistics:
        """Return the counters as a model value."""
        return ServiceStatistics(
            assigned=self.total_assigned_jobs,
            running=self.total_running_jobs,
            registered=self.total_registered_runners,
            busy=self.total_busy_runners,
            idle=self.total_idle_runners,
            available=self.total_available_jobs,
            acquired=self.total_acquired_jobs,
        )


class LabelShape(msgspec.Struct, frozen=True):
    """A label of a scale set."""

    name: str


class ScaleSetShape(msgspec.Struct, frozen=True, rename="camel"):
    """A runner scale set."""

    id: int
    name: str
    runner_group_id: int
    runner_group_name: str | None = None
    statistics: StatisticsShape | None = None
    labels: list[LabelShape] | None = None

    def value(self) -> ServiceScaleSet:
        """Return the scale set as a model value."""
        counted = self.statistics.value() if self.statistics is not None else ServiceStatistics()
        labels = None if self.labels is None else tuple(label.name for label in self.labels)
        return ServiceScaleSet(self.id, self.name, self.runner_group_id, self.runner_group_name or "", counted, labels)


class GroupsShape(msgspec.Struct, frozen=True):
    """Runner groups with a given name."""

    count: int
    value: list[ServiceGroupShape]


class ScaleSetsShape(msgspec.Struct, frozen=True):
    """Scale sets that match a query."""

    count: int
    value: list[ScaleSetShape]


Instant = Annotated[datetime, msgspec.Meta(tz=True)]
"""A time with its zone; without one it would be ambiguous."""


class WorkflowJobShape(msgspec.Struct, frozen=True):
    """A job, as in a delivery and in ``GET /repos/{owner}/{repo}/actions/jobs/{job_id}``."""

    id: int
    status: str
    run_id: int | None = None
    created_at: Instant | None = None
    started_at: Instant | None = None
    completed_at: Instant | None = None
    conclusion: str | None = None
    html_url: str | None = None
    labels: list[str] = []
    runner_id: int | None = None
    runner_group_id: int | None = None
    runner_group_name: str | None = None
    name: str | None = None
    runner_name: str | None = None
    run_attempt: int | None = None


class FullNameShape(msgspec.Struct, frozen=True):
    """A repository, by its current name."""

    full_name: str


class LoginShape(msgspec.Struct, frozen=True):
    """The organisation that the repository belongs to."""

    login: str


class SlugShape(msgspec.Struct, frozen=True):
    """The enterprise that the organisation belongs to."""

    slug: str


class DeliveryShape(msgspec.Struct, frozen=True):
    """A delivery of the event ``workflow_job``."""

    action: str
    workflow_job: WorkflowJobShape
    repository: FullNameShape
    organization: LoginShape | None = None
    enterprise: SlugShape | None = None
