"""The pytest plugin. pytest loads it in every run, so it imports the rest only when a test needs a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from vitrine import Cluster

CLUSTER: pytest.StashKey[Cluster] = pytest.StashKey()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Fixtures that use `vitrine` are torn down before it, and their clients need a working cluster to close."""
    if CLUSTER in item.stash:
        # The last finalizer runs first, and its failure does not skip the others.
        item.addfinalizer(item.stash[CLUSTER].recover)
        del item.stash[CLUSTER]


@pytest.fixture(scope="session")
def vitrine_cluster() -> Iterator[Cluster]:
    """A one-broker Kafka cluster for the session. Override this fixture to choose brokers, topics or settings."""
    from vitrine import Cluster

    with Cluster() as cluster:
        yield cluster


@pytest.fixture
def vitrine(
    vitrine_cluster: Cluster, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest
) -> Iterator[Cluster]:
    """The Kafka cluster, reset for this test. Its addresses are also in KAFKA_BOOTSTRAP_SERVERS and other variables."""
    vitrine_cluster.reset()
    for name, value in vitrine_cluster.env.items():
        monkeypatch.setenv(name, value)
    request.node.stash[CLUSTER] = vitrine_cluster
    yield vitrine_cluster
    # Fixtures of a wider scope run between tests, and must not see the writes that a fault held back.
    if vitrine_cluster.was_disrupted:
        vitrine_cluster.reset()
