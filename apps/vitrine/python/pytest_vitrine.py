"""The pytest plugin. pytest loads it in every run, so it imports the rest only when a test needs a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from vitrine import Cluster


@pytest.fixture(scope="session")
def vitrine_cluster() -> Iterator[Cluster]:
    """A one-broker Kafka cluster for the session. Override this fixture to choose brokers, topics or settings."""
    from vitrine import Cluster

    with Cluster() as cluster:
        yield cluster


@pytest.fixture
def vitrine(vitrine_cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    """The Kafka cluster, reset for this test. Its addresses are also in KAFKA_BOOTSTRAP_SERVERS and other variables."""
    vitrine_cluster.reset()
    for name, value in vitrine_cluster.env.items():
        monkeypatch.setenv(name, value)
    yield vitrine_cluster
    # Clients in fixtures of a wider scope open and close between tests, and would wait for a cluster that is down.
    if vitrine_cluster.was_disrupted:
        vitrine_cluster.reset()
