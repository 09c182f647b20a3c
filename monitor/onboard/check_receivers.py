"""The rows of ``check --send-test``: whether each receiver took a test message."""

import asyncio

from monitor.model.errors import MonitorError
from monitor.model.settings import Settings
from monitor.notify.delivery import OpenHttp
from monitor.notify.trial_message import NotRoutedError, TrialMessage, trial_messages
from monitor.onboard.check.results import Area, Row

_AREA = Area("test message")


async def send_test_messages(settings: Settings, http: OpenHttp, now: float) -> list[Row]:
    """Send a test message to every configured receiver, and return one row for each."""
    rows = await asyncio.gather(*map(_sent, trial_messages(settings, http, now)))
    hint = "set notify.slack, notify.pagerduty, notify.webhook or alertmanager.urls"
    return rows or [_AREA.failed("receivers", "no receiver is configured", hint)]


async def _sent(message: TrialMessage) -> Row:
    try:
        return _AREA.passed(message.receiver, await message.send())
    except NotRoutedError as error:
        return _AREA.warned(message.receiver, str(error), 'add a route for alertname=~"ArcMonitor.*" to Alertmanager')
    except MonitorError as error:
        return _AREA.failed(message.receiver, str(error), f"check the receiver, and {message.key} in the configuration")
