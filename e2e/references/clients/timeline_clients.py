"""librdkafka consumers and producers that follow commands; e2e/tools/timelines/client-host.ts describes them."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

SERVERS = sys.argv[1]
stops = {}
producers = {}
output = threading.Lock()


def say(line):
    with output:
        print(line, flush=True)


def consume(name, options, stop):
    settings = {key: value for key, value in options.items() if "." in key}
    consumer = Consumer({"bootstrap.servers": SERVERS, **settings})
    if "assign" in options:
        consumer.assign([TopicPartition(options["topic"], 0)])
    else:
        consumer.subscribe([options["topic"]])
    while not stop.is_set():
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        if message.value() == b"poison":
            if options["poison"] == "exit":
                os._exit(1)
            if options["poison"] == "hang":
                stop.wait()
            break
        time.sleep(int(options.get("work", 0)) / 1000)
        if "commit" in options:
            try:
                consumer.commit(message, asynchronous=False)
            except KafkaException:
                pass
    consumer.close()
    say(f"ended {name}")


def produce(topic, options):
    is_transaction = "transaction" in options
    key = topic if is_transaction else ""
    if key not in producers:
        producers[key] = Producer({"bootstrap.servers": SERVERS, **({"transactional.id": key} if key else {})})
        if is_transaction:
            producers[key].init_transactions()
    producer = producers[key]
    value = options.get("value", "x" * int(options.get("bytes", 20)))
    report = {"on_delivery": lambda _, sent: say(f"delivered {topic} {sent.offset()}")} if is_transaction else {}
    if is_transaction:
        producer.begin_transaction()
    for _ in range(int(options["count"])):
        producer.produce(topic, value, partition=int(options["partition"]), **report)
    if is_transaction:
        producer.commit_transaction()
    producer.poll(0)


say("ready")
for command in sys.stdin:
    action, subject, *words = command.split()
    given = dict(word.split("=", 1) for word in words)
    if action == "consume":
        stops[subject] = threading.Event()
        threading.Thread(target=consume, args=(subject, given, stops[subject]), daemon=True).start()
    elif action == "stop":
        stops.pop(subject).set()
    else:
        produce(subject, given)
os._exit(0)
