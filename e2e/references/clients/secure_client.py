"""librdkafka over TLS and SCRAM; secure-clients.ts describes the protocol."""

import json
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

RUN = json.loads(sys.argv[1])


def produce(settings, topic):
    outcomes = []

    def on_error(error):
        if error.code() == KafkaError._AUTHENTICATION:
            outcomes.append(error)

    producer = Producer({**settings, "error_cb": on_error})
    producer.produce(topic, topic, on_delivery=lambda error, _message: outcomes.append(error))
    while not outcomes:
        producer.poll(0.1)
    producer.purge()
    if outcomes[0] is not None:
        raise KafkaException(outcomes[0])


def consume(settings, attempt):
    others = [attempt["otherTopic"]] if "otherTopic" in attempt else []
    consumer = Consumer({**settings, "group.id": attempt["group"], "auto.offset.reset": "earliest"})
    consumer.subscribe([attempt["topic"], *others])
    record = None
    while record is None or others:
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error() is None:
            record = message
        elif message.topic() in others:
            others.remove(message.topic())
            print(f"skipped {message.error().str()}")
    consumer.commit(record, asynchronous=False)
    consumer.close()
    return record.value().decode()


for attempt in RUN["attempts"]:
    settings = {
        "bootstrap.servers": RUN["servers"],
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": RUN["caFile"],
        "sasl.mechanism": attempt["mechanism"],
        "sasl.username": RUN["username"],
        "sasl.password": attempt["password"],
    }
    try:
        produce(settings, attempt["topic"])
        print(f"read {consume(settings, attempt)}")
    except KafkaException as error:
        print(f"failed {error.args[0].str()}")
