"""Validate responses against the published OpenAPI description."""

from typing import Any

from jsonschema_rs import Draft202012Validator

from monitor.web.app import openapi

DESCRIPTION = openapi()


def validator(path: str, status: int) -> Draft202012Validator:
    schema: dict[str, Any] = DESCRIPTION["paths"][path]["get"]["responses"][str(status)]["content"]["application/json"]
    return Draft202012Validator({**schema["schema"], "components": DESCRIPTION["components"]})
