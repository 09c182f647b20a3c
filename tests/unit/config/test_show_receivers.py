"""``config show`` takes the receivers from their declaration."""

from dataclasses import dataclass, replace

from monitor.config import example, parse, show
from monitor.model.settings import NotifySettings


@dataclass(frozen=True, slots=True)
class Chat:
    url_file: str


@dataclass(frozen=True, slots=True)
class WithChat(NotifySettings):
    chat: Chat | None = None


def test_new_receiver_is_shown():
    settings = replace(parse(example(), "config.yaml"), notify=WithChat(chat=Chat("/etc/chat-url")))
    assert "notify:\n  chat:\n    url_file: /etc/chat-url\n" in show(settings)
