"""The jobs that are queued now, from polls and from webhooks."""
