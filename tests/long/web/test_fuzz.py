"""Fuzz the API with valid and invalid requests that schemathesis generates from its description."""

from pathlib import Path
from typing import Any

import pytest
import schemathesis
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as some
from schemathesis.specs.openapi.checks import positive_data_acceptance
from support import samples
from support.clock import FakeClock
from support.web.client import publish
from support.web.tokens import TOKEN

from monitor.web.app import app, openapi
from monitor.web.auth import AccessRules, tokens
from monitor.web.publisher import Publisher


def served(file: Path | None = None) -> object:
    publisher = Publisher()
    publish(publisher, samples.switching())
    return app(publisher, FakeClock(samples.NOW), access=AccessRules(tokens(str(file))) if file else AccessRules())


def operations(schema: Any) -> list[Any]:
    """Return the API's operations; schemathesis' pytest plugin is not used, as every test run would load it."""
    return [pytest.param(one.ok(), id=one.ok().label) for one in schema.get_all_operations()]


def inapplicable(operation: Any) -> list[Any]:
    """Return the checks that don't apply: no schema can say that ``since`` is before ``until``, or list cursors."""
    return [positive_data_acceptance] if operation.path == "/api/v1/jobs" else []


OPEN = schemathesis.openapi.from_asgi("/api/v1/openapi.json", served())
BOUNDED = settings(
    max_examples=25, derandomize=True, deadline=None, suppress_health_check=list(HealthCheck), database=None
)


@pytest.mark.parametrize("operation", operations(OPEN))
@BOUNDED
@given(some.data())
def test_any_request_gets_a_documented_response(operation, data):
    data.draw(operation.as_strategy()).call_and_validate(excluded_checks=inapplicable(operation))


GUARDED = schemathesis.openapi.from_dict(openapi())


@pytest.fixture
def guarded(tmp_path: Path) -> object:
    file = tmp_path / "web-token"
    file.write_text(TOKEN)
    return served(file)


@pytest.mark.parametrize("operation", operations(GUARDED))
@settings(BOUNDED, max_examples=12)
@given(some.data())
def test_only_requests_with_the_token_are_answered(guarded, operation, data):
    case = data.draw(operation.as_strategy())
    refused = case.call(app=guarded, headers={"Authorization": "Bearer nonsense"})
    assert refused.status_code in {401, 405}
    case.validate_response(refused)
    case.call_and_validate(
        app=guarded, headers={"Authorization": f"Bearer {TOKEN}"}, excluded_checks=inapplicable(operation)
    )
