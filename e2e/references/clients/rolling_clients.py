"""librdkafka during a rolling upgrade: python rolling_clients.py SERVERS PROPERTIES_FILE INTERVAL_MS ROLE...

The clients have the default timeouts and backoffs. They print events like those of sales-pipeline.ts, in which `atMs`
is a sequence number. The producers finish when the input ends. Any error that reaches the application ends the process.
"""
import json
import os
import sys
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

SERVERS, PROPERTIES, INTERVAL_MS, *ROLES = sys.argv[1:]
with open(PROPERTIES) as lines:
    BASE = {"bootstrap.servers": SERVERS, **dict(line.strip().split("=", 1) for line in lines)}
SHOPS = range(3)
finishing = threading.Event()


def emit(stage, sale):
    os.write(1, (json.dumps({"stage": stage, **sale, "seenMs": time.time() * 1000}) + "\n").encode())


def rounds(producer, topic, interval_s, before=lambda: None, **options):
    """Writes a sale to each partition per round, and yields them."""
    number = 0
    while not finishing.wait(interval_s):
        number += 1
        before()
        sales = [{"shop": shop, "atMs": number, "amount": 2} for shop in SHOPS]
        for sale in sales:
            producer.produce(topic, json.dumps(sale), partition=sale["shop"], **options)
        yield sales


def idempotent():
    def on_delivery(error, message):
        if error:
            raise KafkaException(error)
        emit("idempotent", json.loads(message.value()))

    producer = Producer({**BASE, "enable.idempotence": True})
    for _ in rounds(producer, "sales", int(INTERVAL_MS) / 1000, on_delivery=on_delivery):
        producer.poll(0)
    producer.flush()


def transactional():
    """Aborts every third transaction."""
    producer = Producer({**BASE, "transactional.id": "payments"})
    producer.init_transactions()
    for sales in rounds(producer, "payments", int(INTERVAL_MS) / 1000, producer.begin_transaction):
        aborts = sales[0]["atMs"] % 3 == 0
        if aborts:
            producer.flush()
            producer.abort_transaction()
        else:
            producer.commit_transaction()
        for sale in sales:
            emit("aborted" if aborts else "transactional", sale)


def group():
    """Runs until the process is stopped."""
    consumer = Consumer({**BASE, "group.id": "ledger", "auto.offset.reset": "earliest"})
    consumer.subscribe(["sales"])
    while True:
        message = consumer.poll()
        if not message.error():
            emit("group", json.loads(message.value()))
        elif message.error().fatal():
            raise KafkaException(message.error())


def read(topic):
    """Reads the committed records up to the end."""
    consumer = Consumer({**BASE, "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, shop, OFFSET_BEGINNING) for shop in SHOPS])
    unfinished = set(SHOPS)
    while unfinished:
        message = consumer.poll()
        if not message.error():
            emit(topic, json.loads(message.value()))
        elif message.error().code() == KafkaError._PARTITION_EOF:
            unfinished.discard(message.partition())
        else:
            raise KafkaException(message.error())
    consumer.close()


def fail(failure):
    threading.__excepthook__(failure)
    os._exit(1)


def finish_with_input():
    os.read(0, 1)
    finishing.set()


threading.excepthook = fail
threading.Thread(target=finish_with_input, daemon=True).start()
for role in ROLES:
    name, *arguments = role.split(":")
    threading.Thread(target=globals()[name], args=arguments).start()
