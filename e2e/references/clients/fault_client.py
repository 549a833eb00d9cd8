"""librdkafka in the scenarios of fault-clients.ts, which describes the protocol."""

import sys

from confluent_kafka import Consumer, KafkaException, Producer

SERVERS = sys.argv[1]


def produce(mode, topic, count):
    settings = {
        "bootstrap.servers": SERVERS,
        "enable.idempotence": mode != "plain",
        "batch.num.messages": 5,
        "retry.backoff.ms": 10,
        "retry.backoff.max.ms": 20,
        "reconnect.backoff.ms": 10,
        "reconnect.backoff.max.ms": 20,
    }
    is_transactional = mode == "transactional"
    producer = Producer({**settings, "transactional.id": topic} if is_transactional else settings)
    if is_transactional:
        producer.init_transactions()
        producer.begin_transaction()
    errors = []
    for value in range(count):
        producer.produce(topic, str(value), on_delivery=lambda error, _: error and errors.append(error))
    producer.flush()
    if errors:
        raise KafkaException(errors[0])
    if is_transactional:
        producer.commit_transaction()


def consume(topic, count):
    settings = {"auto.offset.reset": "earliest", "enable.auto.commit": False, "fetch.wait.max.ms": 50}
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": topic, "fetch.error.backoff.ms": 50, **settings})
    try:
        consumer.subscribe([topic])
        while count > 0:
            message = consumer.poll(0.1)
            if message is not None and message.error():
                raise KafkaException(message.error())
            count -= message is not None
        consumer.commit(asynchronous=False)
    finally:
        consumer.close()


for line in sys.stdin:
    mode, topic, count = line.split()
    try:
        consume(topic, int(count)) if mode == "consume" else produce(mode, topic, int(count))
        print("ok", flush=True)
    except Exception as error:
        print(f"failed {error}", flush=True)
