"""Read the configuration: a YAML file becomes the model's values, and every error is reported with its location.

A new key belongs in ``schema``, and rules across keys in ``checks``. No other layer of the daemon uses pydantic.
"""

from monitor.config.checks import advise
from monitor.config.load import json_schema, load, parse
from monitor.config.rendering import example, show
from monitor.config.units import format_duration, parse_duration

__all__ = ["advise", "example", "format_duration", "json_schema", "load", "parse", "parse_duration", "show"]
