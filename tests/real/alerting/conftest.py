"""The story that the tests in this folder share. It takes several minutes, so it is played once."""

from collections.abc import Iterator

import pytest
from support.alerting.play import MonitoringStack, played


@pytest.fixture(scope="session")
def monitoring(tmp_path_factory: pytest.TempPathFactory) -> Iterator[MonitoringStack]:
    """Play the whole story, and keep the servers running for queries."""
    with played(tmp_path_factory.mktemp("monitoring")) as found:
        yield found
