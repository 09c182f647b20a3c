"""Pushing alerts: level-triggered, never blocking, the same names and labels as the Prometheus rules."""

import asyncio
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest
from support import samples
from support.alerting.receivers import NOW, Peer, Sender, without_confirm_delay

from monitor.model.settings import AlertmanagerAccess
from monitor.model.status import Delivery, Refusal, Status
from monitor.model.verdict import Block, BlockCode, Health, Reaction, Subject, SubjectKind
from monitor.notify.collect import alerts_of
from monitor.notify.receiver import Receiver
from monitor.notify.receivers import ALERTS_PATH, ENDS_AFTER, RESEND, Alertmanager
from monitor.system.http import HttpClient


def notifier(*peers: Peer, labels: Mapping[str, str] | None = None, **access: Any) -> Sender:
    settings = AlertmanagerAccess(**access)
    found = [Receiver(Alertmanager(settings, f"http://127.0.0.1:{number}", peer)) for number, peer in enumerate(peers)]
    return Sender(tuple(found), labels or {})


async def send(sender: Sender, status: Status, now: float) -> None:
    await sender.cycle(status, now)


def instant(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


@pytest.mark.anyio
async def test_every_peer_gets_new_alerts() -> None:
    one, other = Peer(), Peer()
    await send(
        notifier(one, other, labels={"env": "prod"}, page_url="https://monitor.example.com"), samples.conflict(), NOW
    )
    (alert,) = one.received
    assert other.received == one.received
    assert one.asked == [("POST", ALERTS_PATH)]
    assert alert["labels"] == {
        "alertname": "ArcMonitorSessionConflict",
        "code": "DuplicateScaleSet",
        "kind": "member",
        "subject": "linux-x64@west-1",
        "pool": "linux-x64",
        "cluster": "west-1",
        "severity": "ticket",  # east-1 starts all jobs on time
        "reaction": "alert",
        "env": "prod",
    }
    assert alert["generatorURL"] == "https://monitor.example.com#pool/linux-x64"
    assert alert["annotations"]["runbook_url"].endswith("docs/runbooks/duplicate-scale-set.md")
    assert "6 listener starts" in alert["annotations"]["description"]
    assert instant(alert["endsAt"]) == NOW + ENDS_AFTER


@pytest.mark.anyio
async def test_an_active_alert_is_sent_again_with_a_later_end() -> None:
    peer = Peer()
    sent = notifier(peer)
    for now in (NOW, NOW + 5.0, NOW + RESEND):
        await send(sent, samples.conflict(now), now)
    first, second = peer.received
    assert second["startsAt"] == first["startsAt"]
    assert instant(second["endsAt"]) == NOW + RESEND + ENDS_AFTER


@pytest.mark.anyio
async def test_the_end_of_an_alert_is_sent_once() -> None:
    peer = Peer()
    sent = notifier(peer)
    await send(sent, samples.conflict(), NOW)
    await send(sent, samples.all_healthy(NOW + 5.0), NOW + 5.0)
    await send(sent, samples.all_healthy(NOW + 10.0), NOW + 10.0)
    assert [instant(alert["endsAt"]) for alert in peer.received] == [NOW + ENDS_AFTER, NOW + 5.0]


@pytest.mark.anyio
async def test_a_peer_gets_missed_ends_of_alerts_once_it_is_back() -> None:
    peer = Peer(fail=True)
    sent = notifier(peer)
    await send(sent, samples.conflict(), NOW)
    await send(sent, samples.all_healthy(NOW + 5.0), NOW + 5.0)
    peer.fail = False
    await send(sent, samples.all_healthy(NOW + 10.0), NOW + 10.0)
    (alert,) = peer.received
    assert instant(alert["endsAt"]) == NOW + 10.0


@pytest.mark.anyio
async def test_a_peer_that_hangs_blocks_neither_the_cycle_nor_the_other_peer() -> None:
    slow, quick = Peer(hang=asyncio.Event()), Peer()
    sender = notifier(slow, quick)
    for cycle in range(3):
        await sender.cycle(samples.conflict(NOW + cycle), NOW + cycle, settle=False)
    await asyncio.sleep(0)
    await asyncio.sleep(0)
    assert len(quick.received) == 1
    assert slow.requests == 1
    assert slow.received == []
    await sender.close()
    assert slow.closed
    assert quick.closed


@pytest.mark.anyio
async def test_alerts_that_are_refused_do_not_hold_up_the_rest() -> None:
    peer = Peer(status=400)
    sent = notifier(peer)
    await send(sent, samples.conflict(), NOW)
    peer.status = 200
    await send(sent, without_confirm_delay(samples.github_down(NOW + 1.0)), NOW + 1.0)
    assert {alert["labels"]["alertname"] for alert in peer.received} == {
        "ArcMonitorGitHubUnwell",
        "ArcMonitorSessionConflict",
    }


@pytest.mark.anyio
async def test_token_is_read_again_each_time(tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_text("one\n", encoding="utf-8")
    peer = Peer()
    sent = notifier(peer, token_file=str(file))
    await send(sent, samples.conflict(), NOW)
    file.write_text("two\n", encoding="utf-8")
    await send(sent, samples.all_healthy(NOW + 1.0), NOW + 1.0)
    assert [headers["Authorization"] for headers in peer.headers] == ["Bearer one", "Bearer two"]
    file.unlink()
    await send(sent, samples.conflict(NOW + 2.0), NOW + 2.0)
    assert len(peer.headers) == 2


def names(status: Status) -> set[str]:
    return {alert.labels["alertname"] for alert in alerts_of(status, {}, status.at)}


def test_brief_problem_sends_no_alert() -> None:
    assert names(samples.suspect()) == set()


def severities(code: str, health: Health) -> list[str]:
    """Return the severity of a finding in east that calls for a switch; ``health`` is its confirmed health."""
    status = samples.suspect()
    subject = Subject(SubjectKind.MEMBER, "linux-x64@east-1")
    verdict = status.assessment.verdicts[subject]
    found = tuple(replace(finding, code=code) for finding in verdict.findings)
    verdicts = {**status.assessment.verdicts, subject: replace(verdict, health=health, findings=found)}
    changed = replace(status, assessment=replace(status.assessment, verdicts=verdicts))
    return [alert.labels["severity"] for alert in alerts_of(changed, {}, status.at) if "code" in alert.labels]


def test_problems_that_can_be_repaired_in_place_alert_before_the_switch() -> None:
    assert severities("ListenerPodMissing", Health.HEALTHY) == ["ticket"]
    assert severities("ListenerPodMissing", Health.DEGRADED) == ["ticket"]
    assert severities("ListenerPodMissing", Health.FAILED) == ["page"]
    assert severities("RunnersPending", Health.HEALTHY) == []


def test_hints_are_commands_or_sentences() -> None:
    status = samples.blocked()
    subject = Subject(SubjectKind.MEMBER, "linux-x64@east-1")
    verdict = status.assessment.verdicts[subject]
    hints = ("kubectl get pods", "Wait a minute.")
    found = tuple(replace(finding, hints=hints) for finding in verdict.findings)
    verdicts = {**status.assessment.verdicts, subject: replace(verdict, findings=found)}
    changed = replace(status, assessment=replace(status.assessment, verdicts=verdicts))
    sent = next(alert for alert in alerts_of(changed, {}, status.at) if "code" in alert.labels)
    assert sent.annotations["description"].splitlines()[-2:] == ["$ kubectl get pods", "- Wait a minute."]


def test_a_blocked_switch_and_a_proposal_send_alerts() -> None:
    assert names(samples.blocked()) == {"ArcMonitorMemberFailed", "ArcMonitorSwitchBlocked"}
    assert names(samples.proposed()) == {"ArcMonitorMemberFailed", "ArcMonitorSwitchProposed"}


def test_an_alert_for_a_proposal_has_its_effect_expiry_and_commands() -> None:
    alerts = alerts_of(samples.proposed(), {}, samples.NOW)
    sent = next(alert for alert in alerts if alert.labels["alertname"] == "ArcMonitorSwitchProposed")
    lines = sent.annotations["description"].splitlines()
    assert "Approving opens west-1 and closes north-1. The proposal expires at 2026-09-21 14:42:20Z." in lines
    assert {"$ arc-monitor approve p-01", "$ arc-monitor deny p-01"} <= {*lines}
    assert any("arc-monitor undo with the ID" in line for line in lines)


@pytest.mark.parametrize("code", [BlockCode.NOT_CONFIRMED, BlockCode.NO_USER_IMPACT])
def test_blocks_send_no_alert_while_the_failure_is_unconfirmed_or_no_job_is_queued(code: BlockCode) -> None:
    """Two pools that share a gate are confirmed one after the other; until then, one blocks the other."""
    status = samples.blocked()
    decision = status.decisions["linux-x64"]
    early = Block(code, "lasted 0 of 120s")
    decisions = {**status.decisions, "linux-x64": replace(decision, blocks=(early, *decision.blocks))}
    assert names(replace(status, decisions=decisions)) == {"ArcMonitorMemberFailed"}


@pytest.mark.anyio
async def test_a_block_alerts_once_it_has_lasted_for_the_confirmation_time() -> None:
    peer = Peer()
    sent = notifier(peer)
    confirm_after = samples.fleet().pools["linux-x64"].policy.confirm_after

    def pages() -> list[str]:
        return [alert["labels"]["alertname"] for alert in peer.received]

    await send(sent, samples.blocked(NOW), NOW)
    await send(sent, samples.blocked(NOW + confirm_after - 1.0), NOW + confirm_after - 1.0)
    assert "ArcMonitorSwitchBlocked" not in pages()
    await send(sent, samples.all_healthy(NOW + confirm_after), NOW + confirm_after)
    await send(sent, samples.blocked(NOW + confirm_after + 1.0), NOW + confirm_after + 1.0)
    assert "ArcMonitorSwitchBlocked" not in pages()
    await send(sent, samples.blocked(NOW + 2 * confirm_after + 1.0), NOW + 2 * confirm_after + 1.0)
    assert pages().count("ArcMonitorSwitchBlocked") == 1


@pytest.mark.anyio
async def test_inhibiting_alert_outlasts_the_alerts_it_inhibits() -> None:
    peer = Peer()
    sent = notifier(peer)
    clear_after = samples.fleet().pools["linux-x64"].policy.clear_after

    def ends() -> list[float]:
        return [instant(alert["endsAt"]) for alert in peer.received]

    await send(sent, without_confirm_delay(samples.github_down(NOW)), NOW)
    await send(sent, samples.all_healthy(NOW + 5.0), NOW + 5.0)
    await send(sent, without_confirm_delay(samples.github_down(NOW + 10.0)), NOW + 10.0)
    await send(sent, samples.all_healthy(NOW + 9.0 + clear_after), NOW + 9.0 + clear_after)
    assert ends()[-1] > NOW + 10.0 + clear_after
    await send(sent, samples.all_healthy(NOW + 10.0 + clear_after), NOW + 10.0 + clear_after)
    assert ends()[-1] == NOW + 10.0 + clear_after


@pytest.mark.anyio
async def test_failed_deliveries_are_counted() -> None:
    peer = Peer(fail=True)
    sent = notifier(peer)
    await send(sent, samples.conflict(), NOW)
    await send(sent, samples.conflict(NOW + 5.0), NOW + 5.0)
    (receiver,) = sent.receivers
    assert receiver.delivery == Delivery(
        "http://127.0.0.1:0", 1, failures=2, refusal=Refusal(NOW, NOW + 5.0, "refused")
    )
    peer.fail = False
    await send(sent, samples.all_healthy(NOW + 10.0), NOW + 10.0)
    assert receiver.delivery == Delivery("http://127.0.0.1:0", pending=0, failures=2, last_success_at=NOW + 10.0)


def test_findings_without_a_reaction_send_no_alert() -> None:
    status = samples.conflict()
    verdicts = {
        subject: replace(verdict, findings=tuple(replace(item, reaction=Reaction.NONE) for item in verdict.findings))
        for subject, verdict in status.assessment.verdicts.items()
    }
    assert names(replace(status, assessment=replace(status.assessment, verdicts=verdicts))) == set()


@pytest.mark.anyio
async def test_delivery_works_with_the_real_http_client() -> None:
    bodies = []

    async def alertmanager(scope: Any, receive: Any, send: Any) -> None:
        message = await receive()
        bodies.append((scope["path"], message["body"]))
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b""})

    url = "http://alertmanager.example.com/prefix"
    sender = Sender(
        (Receiver(Alertmanager(AlertmanagerAccess(), url, HttpClient(url, timeout=5.0, app=alertmanager))),)
    )
    await send(sender, samples.conflict(), NOW)
    await sender.close()
    ((path, body),) = bodies
    assert path == "/prefix/api/v2/alerts"
    assert b"ArcMonitorSessionConflict" in body
