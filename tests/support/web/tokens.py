"""Access tokens of the status page."""

import base64

TOKEN = "0123456789abcdef-planted"
OTHER = "fedcba9876543210-planted"


def basic(text: str) -> str:
    return f"Basic {base64.b64encode(text.encode()).decode()}"
