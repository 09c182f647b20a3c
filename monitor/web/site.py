"""Serve the page and its API, metrics on their own address if configured, and the webhook receiver."""

import asyncio
import socket
from collections.abc import Mapping
from dataclasses import replace
from urllib.parse import urlsplit

from monitor.model.errors import MonitorError, Permanent
from monitor.model.ports import Clock, Store
from monitor.model.settings import Address, Settings
from monitor.status.actions import Links
from monitor.web import webhook
from monitor.web.actions import Actions
from monitor.web.app import app, metrics_app
from monitor.web.auth import AccessRules, tokens
from monitor.web.jobs import Lookup
from monitor.web.publisher import Publisher
from monitor.web.server import Certificate, Limits, Server, listen, server

WEBHOOKS = Limits(connections=webhook.CONNECTIONS, request=webhook.BODY_WITHIN + 2.0)


class Site:
    """The sockets and servers of one configuration. The sockets listen as soon as the site is created.

    Raises:
        Permanent: an address, the certificate or the token file can't be used.
    """

    def __init__(self, settings: Settings) -> None:
        web, hook = settings.web, settings.webhook
        self._web, self._hook = web, hook
        self._limits = Limits(web.max_connections, web.request_timeout, web.answer_timeout)
        self._tls = Certificate(web.cert_file, web.key_file) if web.cert_file else None
        self._access = AccessRules(
            tokens(web.token_file) if web.token_file else None,
            web.open_paths,
            local_only=web.local_only,
            host=urlsplit(settings.alertmanager.page_url).hostname or "",
            actions=web.actions,
            listen_host=web.host,
        )
        self._servers: list[Server] = []
        self._places: dict[str, socket.socket] = {}
        try:
            if self._access.tokens is not None:
                self._access.tokens()
            self._listen("web.listen", Address(web.host, web.port))
            if web.metrics is not None:
                self._listen("web.metrics_listen", web.metrics)
            if hook.secret_file:
                self._listen("webhook.listen", Address(hook.host, hook.port))
        except MonitorError as error:
            self.close()
            raise Permanent(str(error)) from error

    @property
    def url(self) -> str:
        """URL of the status page."""
        port = self._places["web.listen"].getsockname()[1]
        return f"http{'s' if self._tls else ''}://{Address(self._web.host, port)}/"

    async def serve(
        self,
        publisher: Publisher,
        sinks: Mapping[str, webhook.Sink],
        clock: Clock,
        store: Store,
        lookup: Lookup | None = None,
    ) -> None:
        """Serve until ``end`` is called.

        Args:
            publisher: holds the results for page, API and metrics.
            sinks: receivers of webhooks by connection name.
            clock: to detect stale results.
            store: has the incidents, and takes the actions that operators confirm.
            lookup: explains jobs.
        """
        web, good = self._web, self._access.tokens
        tls = self._tls.context if self._tls else None
        actions = Actions(Links(good, "", clock), store, publisher, clock) if web.actions and good else None
        pages = app(
            publisher,
            clock,
            access=self._access,
            with_metrics=web.metrics is None,
            actions=actions,
            store=store,
            lookup=lookup,
        )
        served = {"web.listen": server(pages, self._limits, tls)}
        if "web.metrics_listen" in self._places:
            reading = replace(self._access, actions=False)
            served["web.metrics_listen"] = server(metrics_app(publisher, clock, reading), self._limits, tls)
        if "webhook.listen" in self._places:
            secrets = webhook.secrets(self._hook.secret_file)
            served["webhook.listen"] = server(webhook.app(sinks, secrets, clock), WEBHOOKS)
        self._servers = list(served.values())
        await asyncio.gather(*(one.serve(sockets=[self._places[key]]) for key, one in served.items()))

    def end(self) -> None:
        """Stop the servers; ``serve`` returns when running responses have ended."""
        for one in self._servers:
            one.should_exit = True

    def close(self) -> None:
        """Close the sockets if ``serve`` was never called."""
        for place in self._places.values():
            place.close()

    def _listen(self, key: str, address: Address) -> None:
        self._places[key] = listen(address.host, address.port, key)
