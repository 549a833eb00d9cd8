"""librdkafka with default settings; default-client.ts describes the protocol."""

import os
import sys
import threading

from confluent_kafka import Consumer, Producer

SERVERS, TOPIC = sys.argv[1:]
stopping = threading.Event()


def report(line):
    os.write(1, f"{line}\n".encode())


def delivered(error, message):
    report(f"failed {error}" if error else f"acknowledged {int(message.value())}")


def consume():
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": TOPIC, "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    while True:
        message = consumer.poll(1)
        if message is not None:
            report(f"failed {message.error()}" if message.error() else f"read {int(message.value())}")


def produce():
    # For its first 30 s a producer tolerates an unknown topic. Without that period it behaves like a long-running one.
    producer = Producer({"bootstrap.servers": SERVERS, "topic.metadata.propagation.max.ms": 0})
    count = 0
    while not stopping.wait(0.02):
        try:
            producer.produce(TOPIC, str(count), on_delivery=delivered)
            count += 1
        except Exception as error:
            report(f"failed {error}")
        producer.poll(0)
    producer.flush()
    report(f"sent {count}")


for work in (consume, produce):
    threading.Thread(target=work, daemon=True).start()
for _ in sys.stdin:
    stopping.set()
os._exit(0)
