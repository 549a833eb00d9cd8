"""A module that overrides the session's cluster."""

import pytest

from vitrine import Cluster


@pytest.fixture(scope="module")
def vitrine_cluster():
    with Cluster(brokers=3, topics=["orders:1"]) as cluster:
        yield cluster
        assert states(cluster) == {1: "running", 2: "running", 3: "running"}


def states(cluster):
    return {one["id"]: one["state"] for one in cluster.request("GET", "/v1/cluster")["processes"] if one["id"]}


def test_leaders_move_and_a_killed_broker_is_back_after_the_test(vitrine):
    vitrine.request("POST", "/v1/topics/orders/values", 7)
    first = vitrine.leader_of("orders")
    second = vitrine.move_leader("orders")
    assert first != second == vitrine.leader_of("orders")
    vitrine.kill(second)
    assert vitrine.leader_of("orders") != second
    assert vitrine.values("orders") == [b"7"]


def test_values_are_complete_after_all_brokers_have_failed(vitrine):
    vitrine.request("POST", "/v1/topics/orders/values", 7)
    vitrine.isolate(3)
    vitrine.freeze(3)
    vitrine.kill(1)
    vitrine.kill(2)
    vitrine.recover()
    assert states(vitrine)[3] == "running"
    assert vitrine.values("orders") == [b"7"]
