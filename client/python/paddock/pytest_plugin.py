"""The pytest fixture `paddock_server`. pytest imports this module in every run, so only the fixture loads native code."""

from collections.abc import Iterator

import pytest

from .testing import Server


@pytest.fixture
def paddock_server() -> Iterator[Server]:
    """An empty ZooKeeper-compatible server for this test, at paddock_server.address(). See paddock.testing.Server."""
    with Server() as server:
        yield server
