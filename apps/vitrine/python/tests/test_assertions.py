"""Reads, writes and waits, with confluent-kafka as the service under test."""

import threading
from contextlib import contextmanager
from queue import Queue
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from confluent_kafka import Consumer, Producer

from vitrine import Cluster, VitrineError


@pytest.fixture(scope="module")
def vitrine_cluster():
    with Cluster(topics=["orders:3"], allow_origins=["http://localhost:5173"]) as cluster:
        yield cluster


@contextmanager
def service(cluster, group, protocol="classic"):
    """A `latest` consumer with the default client id, which commits each record."""
    config = {"group.id": group, "group.protocol": protocol, "enable.auto.commit": False, "fetch.wait.max.ms": 50}
    consumer, received, stopped = Consumer(cluster.client_config | config), Queue(), threading.Event()

    def run():
        consumer.subscribe(["orders"])
        while not stopped.is_set():
            if message := consumer.poll(0.02):
                received.put(message.value())
                consumer.commit(message, asynchronous=False)
        consumer.close()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield received
    finally:
        stopped.set()
        thread.join()


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_ready_consumer_misses_nothing_beside_another_group_with_its_client_id(vitrine, protocol):
    with service(vitrine, "bystander"):
        vitrine.until_group_ready("bystander")
        # Widens the gap between Stable and the consumer's first position.
        vitrine.inject("ListOffsets", client_id="rdkafka", delay_ms=50)
        for group in (f"round-{number}" for number in range(15)):
            with service(vitrine, group, protocol) as received:
                vitrine.until_group_ready(group)
                vitrine.produce("orders", [{"value": group, "partition": at} for at in range(3)])
                vitrine.until_caught_up(group)
                assert list(received.queue) == [group.encode()] * 3


def test_a_group_catches_up_despite_markers_aborts_and_partitions_that_it_never_commits(vitrine):
    vitrine.produce("orders", {"value": "before its start", "partition": 1})
    producer = Producer(vitrine.client_config | {"transactional.id": "t"})
    producer.init_transactions(60)
    with service(vitrine, "billing") as received:
        vitrine.until_group_ready("billing", topics=["orders"])
        for end in (producer.commit_transaction, producer.abort_transaction):
            producer.begin_transaction()
            producer.produce("orders", "paid", partition=0)
            producer.flush(60)
            with pytest.raises(VitrineError, match="Stable with 1 member: orders-0 has a lag"):
                vitrine.until_caught_up("billing", timeout=0)
            end(60)
            vitrine.until_caught_up("billing")
            assert received.qsize() == 1
        with pytest.raises(VitrineError, match="topic other does not exist"):
            vitrine.until_group_ready("billing", topics=["other"], timeout=0)


def test_a_group_has_caught_up_after_a_clear(vitrine_cleared):
    cluster = vitrine_cleared
    cluster.request("PUT", "/groups/idle/offsets", {"orders": {"0": 0}})
    cluster.produce("orders", {"value": "unread", "partition": 0})
    with pytest.raises(VitrineError, match="Empty with 0 members: orders-0 has a lag of 1"):
        cluster.until_caught_up("idle", timeout=0)
    cluster.clear()
    cluster.until_caught_up("idle", timeout=0)
    assert cluster.records("orders") == []


def test_an_http_member_is_ready_without_a_fetch(vitrine):
    with pytest.raises(VitrineError, match="group page does not exist"):
        vitrine.until_group_ready("page", timeout=0)
    member = vitrine.request("POST", "/groups/page/members", {"topics": ["orders"], "from": "latest"})["member"]
    vitrine.until_group_ready("page")
    vitrine.produce("orders", {"value": "a"})
    assert len(vitrine.request("GET", f"/groups/page/members/{member}/records?wait=30s")["records"]) == 1
    vitrine.request("DELETE", f"/groups/page/members/{member}")


def test_records_return_as_written_even_in_an_outage(vitrine):
    assert vitrine.records("never") == []
    vitrine.outage()
    data = ["é", "", "7", "{", b"\xff\x00", None]
    vitrine.produce("orders", [{"key": one, "value": one, "headers": {"h": one}, "partition": 0} for one in data])
    assert [(r.key, r.value, r.headers["h"]) for r in vitrine.records("orders")] == [(one,) * 3 for one in data]
    with pytest.raises(VitrineError, match=r"(?s)Expected 1 matching record within 0 s.*orders has 6 records.*é"):
        vitrine.records("orders", match=lambda record: record.key == "other", timeout=0)


def test_an_origin_is_allowed(vitrine):
    request = Request(f"{vitrine.url}/v1/topics", headers={"Origin": "http://localhost:5173"})
    with build_opener(ProxyHandler({})).open(request) as response:
        assert response.headers["Access-Control-Allow-Origin"] == "http://localhost:5173"


def test_compact_leaves_the_newest_record_of_each_key(vitrine):
    vitrine.request("PUT", "/v1/topics/prices", {"partitions": 2, "config": {"cleanup.policy": "compact"}})
    vitrine.produce("prices", [{"key": "a", "value": value, "partition": at} for at in (0, 1) for value in "12"])
    assert vitrine.compact("prices", partition=1)["records_removed"] == 1
    assert [record.value for record in vitrine.records("prices")] == ["1", "2", "2"]
    assert vitrine.compact("prices")["records_removed"] == 1
    with pytest.raises(VitrineError, match=r"cleanup\.policy"):
        vitrine.compact("orders")
