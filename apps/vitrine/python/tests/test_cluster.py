"""`Cluster` and `Fault` of the installed wheel, with confluent-kafka as the client."""

import os
import socket

import pytest
from confluent_kafka import Producer

from vitrine import Cluster, VitrineError


def produce(cluster, values, **config):
    producer = Producer(cluster.client_config | config)
    for value in values:
        producer.produce("orders", value)
    assert producer.flush(60) == 0


def connect(address):
    host, port = address.removeprefix("http://").split(":")
    socket.create_connection((host, int(port)), 30).close()


@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_each_test_starts_empty_and_every_codec_is_included(vitrine, codec):
    values = [codec.encode() * 1000, b"\xff\x00", b"", b"null", None]
    produce(vitrine, values, **{"compression.type": codec})
    assert vitrine.values("orders") == values
    assert os.environ["KAFKA_BOOTSTRAP_SERVERS"] == vitrine.bootstrap_servers


def test_values_reads_every_page(vitrine):
    values = [b"%d" % number for number in range(25_000)]
    produce(vitrine, values)
    assert vitrine.values("orders") == values


def test_values_ends_at_an_open_transaction(vitrine):
    produce(vitrine, [b"before"])
    producer = Producer(vitrine.client_config | {"transactional.id": "shop"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("orders", b"open")
    assert producer.flush(60) == 0
    assert vitrine.values("orders") == [b"before"]
    producer.abort_transaction(60)


def test_a_rule_keeps_its_hits_after_its_block(vitrine):
    with vitrine.inject("Produce", error="NOT_ENOUGH_REPLICAS", times=2) as fault:
        produce(vitrine, [b"seven"])
        assert [hit["client_id"] for hit in fault.wait_for_hits()] == ["rdkafka"] * 2
    assert fault.hits() == 2
    with pytest.raises(VitrineError, match="has 2 of 3 hits and is"):
        fault.wait_for_hits(3)


def test_mistakes_in_rules_are_explained(vitrine):
    with pytest.raises(VitrineError, match="delay_ms"):
        vitrine.inject("Produce", delayms=5)
    with vitrine.inject("Produce", delay_ms=5) as fault:
        with pytest.raises(VitrineError, match="no request matched"):
            fault.wait_for_hits(timeout=0.01)
        vitrine.clear_faults()


def test_an_outage_can_include_the_schema_registry(vitrine):
    produce(vitrine, [b"seven"])
    addresses = [vitrine.bootstrap_servers, vitrine.schema_registry_url]
    with vitrine.outage(schema_registry=True):
        for address in addresses:
            with pytest.raises(ConnectionRefusedError):
                connect(address)
        assert vitrine.values("orders") == [b"seven"]
    for address in addresses:
        connect(address)


def test_a_hanging_outage_ends_after_its_duration(vitrine):
    outage = vitrine.outage("hang", duration_ms=500)
    connect(vitrine.bootstrap_servers)
    produce(vitrine, [b"seven"])
    assert outage.status()["state"] == "expired"


@pytest.fixture
def checked_in_teardown(vitrine):
    writes = vitrine.inject("Produce", count_only=True)
    produce(vitrine, [b"before"])
    yield
    produce(vitrine, [b"after"])
    assert (vitrine.values("orders"), writes.hits()) == ([b"before", b"after"], 1)


@pytest.mark.parametrize(("method", "argument"), [("outage", "refuse"), ("outage", "hang"), ("kill", 1), ("freeze", 1)])
def test_a_failure_ends_before_fixtures_are_torn_down(vitrine, checked_in_teardown, method, argument):
    getattr(vitrine, method)(argument)


def test_a_teardown_can_undo_its_own_action(vitrine, request):
    vitrine.freeze(1)
    request.addfinalizer(lambda: vitrine.unfreeze(1))


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda cluster: cluster.outage().wait_for_hits(timeout=0), "not Kafka clients"),
        (lambda cluster: cluster.outage(broker=9), "broker 9 does not exist"),
        (lambda cluster: cluster.request("get", "/topics/missing"), "GET /topics/missing failed: 404"),
        (lambda cluster: cluster.request("/topics", "GET"), "expected a method and a path"),
        (lambda cluster: cluster.values("orders", timeout=None), "timeout must be a number"),
        (lambda cluster: cluster.leader_of("orders", "0"), "partition must be an integer"),
        (lambda cluster: cluster.isolate(1), r"Cluster\(brokers=3\)"),
    ],
)
def test_mistakes_in_calls_are_explained(vitrine, call, message):
    with pytest.raises((VitrineError, TypeError, ValueError), match=message):
        call(vitrine)


def test_a_secured_cluster_with_settings_and_seed_records(monkeypatch):
    monkeypatch.setenv("NODE_OPTIONS", "--require ./missing.js")
    init = {"topics": [{"name": "orders", "partitions": 1, "records": [{"value": "größe"}]}]}
    settings = {"num.partitions": 4, "auto.create.topics.enable": False}
    with Cluster(secure=True, init=init, settings=settings, topics=["wide"]) as cluster:
        produce(cluster, [b"seven"])
        assert cluster.values("orders") == ["größe".encode(), b"seven"]
        cluster.reset()
        assert cluster.values("orders") == ["größe".encode()]
        assert len(cluster.request("GET", "/v1/topics/wide")["partitions"]) == 4
        assert cluster.env["VITRINE_PASSWORD"] == cluster.client_config["sasl.password"]
    with pytest.raises(VitrineError, match="the cluster was stopped"):
        cluster.reset()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"brokers": 0}, "--brokers"),
        ({"init": "missing.yaml"}, "missing.yaml"),
        ({"start_timeout": 0}, "increase start_timeout"),
        ({"topics": "orders"}, "must be a list"),
    ],
)
def test_a_failed_start_gives_the_reason(options, message):
    with pytest.raises((VitrineError, TypeError), match=message):
        Cluster(**options)
