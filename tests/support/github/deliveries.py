"""``workflow_job`` deliveries as GitHub sends them, with the keys of its webhook schema."""

import json
from datetime import UTC, datetime
from typing import Any

Json = dict[str, Any]


def timestamp(at: float) -> str:
    """An instant as GitHub writes it."""
    return datetime.fromtimestamp(int(at), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def job(number: int, status: str, created: float, **more: object) -> Json:
    """Return a job as it appears in both a delivery and the REST API."""
    known: Json = {
        "id": number,
        "run_id": 7,
        "run_attempt": 1,
        "status": status,
        "conclusion": None,
        "created_at": timestamp(created),
        "started_at": timestamp(created),
        "completed_at": None,
        "html_url": f"https://github.com/acme/web/job/{number}",
        "labels": ["arc-linux"],
        "name": "build",
        "runner_id": None,
        "runner_name": None,
        "runner_group_id": None,
        "runner_group_name": None,
    }
    return known | more


def started(number: int, created: float, at: float, group: int = 2, **more: object) -> Json:
    """A job that runs in a runner group."""
    return job(number, "in_progress", created, started_at=timestamp(at), runner_id=91, runner_group_id=group,
               runner_group_name=f"g{group}", **more)  # fmt: skip


def delivery(action: str, about: Json, repository: str = "acme/web", **more: object) -> bytes:
    """The body of a delivery."""
    owner = repository.partition("/")[0]
    body: Json = {
        "action": action,
        "workflow_job": about,
        "repository": {"id": 1, "full_name": repository, "private": True},
        "organization": {"id": 2, "login": owner},
        "sender": {"login": "octocat"},
    }
    return json.dumps(body | more).encode()
