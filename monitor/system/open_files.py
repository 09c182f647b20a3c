"""Raise the limit of open files: every connection counts, and a shell or systemd sets a soft limit of 1,024."""

from contextlib import suppress


def allow_many() -> None:
    """Raise the soft limit to the hard limit; do nothing on Windows, which has none."""
    try:
        import resource  # noqa: PLC0415
    except ImportError:
        return
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with suppress(ValueError, OSError):  # macOS reports no limit, and refuses one that high
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
