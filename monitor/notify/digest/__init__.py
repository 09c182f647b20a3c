"""Slack's daily digest: which tickets wait for it (``queue``), its text (``text``), and its delivery (``sender``)."""
