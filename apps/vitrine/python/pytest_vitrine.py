"""The pytest plugin. pytest loads it in every run, so it imports the rest only when a test needs a cluster."""

import os
import sys
from collections.abc import Callable, Generator, Iterator
from typing import TYPE_CHECKING, Any

import pytest

# Not a lazy import: pytest reads every attribute of a plugin, which would resolve it.
if TYPE_CHECKING:
    from vitrine import Cluster

CLUSTER: pytest.StashKey[Cluster] = pytest.StashKey()


def pytest_addoption(parser: pytest.Parser) -> None:
    description = "stop at the first failure of a test with a cluster, keep the cluster and print its console link"
    parser.addoption("--vitrine-keep", action="store_true", default=os.getenv("VITRINE_KEEP") == "1", help=description)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    report = (yield).get_result()
    if not report.failed or report.when == "teardown" or "vitrine._cluster" not in sys.modules:
        return
    from vitrine import Cluster

    keep = item.config.getoption("--vitrine-keep")
    # Unlike `funcargs`, this has the cluster even if the setup of a fixture that uses it has failed.
    fixtures = getattr(getattr(item, "_request", None), "_fixture_defs", {}).values()
    values = [fixture.cached_result[0] for fixture in fixtures if fixture.cached_result]
    for cluster in {value for value in values if isinstance(value, Cluster)}:
        report.sections.append(("Vitrine's report", cluster.report(keep=keep)))
        if keep:
            # Fixtures of a wider scope hold this cluster's address, so later tests cannot get another one.
            item.session.shouldfail = "stopping to keep the cluster of the failed test"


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
    yield from _for_one_test(vitrine_cluster, vitrine_cluster.reset, monkeypatch, request)


@pytest.fixture
def vitrine_cleared(
    vitrine_cluster: Cluster, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest
) -> Iterator[Cluster]:
    """Like `vitrine`, but cleared instead of reset, for a service that keeps running between tests."""
    yield from _for_one_test(vitrine_cluster, vitrine_cluster.clear, monkeypatch, request)


def _for_one_test(
    cluster: Cluster, empty: Callable[[], None], monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest
) -> Iterator[Cluster]:
    empty()
    for name, value in cluster.env.items():
        monkeypatch.setenv(name, value)
    request.node.stash[CLUSTER] = cluster
    yield cluster
    # Fixtures of a wider scope run between tests, and must not see the writes that a fault held back.
    if cluster.was_disrupted:
        empty()
