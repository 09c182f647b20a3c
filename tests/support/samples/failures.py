"""Statuses for tests of notifications."""

from support.alerting.receivers import NOW

from monitor.notify.alert import Alert
from monitor.records.alert_names import headline


def failed(pool: str, cluster: str) -> Alert:
    labels = {"alertname": "ArcMonitorMemberFailed", "severity": "page", "pool": pool, "cluster": cluster}
    labels |= {"subject": f"{pool}@{cluster}"}
    summary = headline("Runners hang", [labels])
    annotations = {"summary": summary, "description": "its evidence", "runbook_url": "https://x"}
    return Alert(labels, annotations, NOW, title="Runners hang", brief=("its evidence",))
