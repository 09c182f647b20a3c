"""Send alerts to Alertmanager, Slack, PagerDuty and webhooks."""
