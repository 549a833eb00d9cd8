"""librdkafka as a worker (exactly-once/worker.ts): python transform_worker.py BOOTSTRAP_SERVERS JOB."""
import faulthandler
import json
import sys
import threading

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

SERVERS, JOB = sys.argv[1], json.loads(sys.argv[2])
TIMEOUT_S = 20
finishing = threading.Event()


def emit(**message):
    sys.stdout.write(json.dumps(message) + "\n")
    sys.stdout.flush()


def base(**settings):
    names = {name.replace("_", "."): value for name, value in settings.items()}
    return {"bootstrap.servers": SERVERS, "client.id": "librdkafka", "reconnect.backoff.max.ms": 500, **names}


def texts(messages):
    for message in messages:
        if message.error() and message.error().fatal():
            raise KafkaException(message.error())
    return [message for message in messages if not message.error()]


def send_offsets(producer, positions, group):
    """Exits the process if the call hangs, as it can when the group coordinator dies (librdkafka issue 5511)."""
    faulthandler.dump_traceback_later(TIMEOUT_S + 5, exit=True)
    try:
        producer.send_offsets_to_transaction(positions, group, TIMEOUT_S)
    finally:
        faulthandler.cancel_dump_traceback_later()


def group_settings():
    settings = {"group_id": JOB["group"], "group_protocol": JOB["groupProtocol"]}
    if JOB["groupProtocol"] == "classic":
        settings |= {"session_timeout_ms": JOB["sessionTimeoutMs"], "heartbeat_interval_ms": 500}
    if JOB.get("instanceId"):
        settings["group_instance_id"] = JOB["instanceId"]
    return settings


def transform():
    consumer = Consumer(
        base(
            isolation_level="read_committed",
            enable_auto_commit=False,
            auto_offset_reset="earliest",
            fetch_wait_max_ms=100,
            **group_settings(),
        )
    )
    producer = Producer(
        base(
            transactional_id=JOB["transactionalId"],
            transaction_timeout_ms=JOB["transactionTimeoutMs"],
            linger_ms=0,
            retry_backoff_ms=50,
        )
    )
    producer.init_transactions(TIMEOUT_S)
    emit(event="ready")
    consumer.subscribe([JOB["input"]])
    transactions = 0
    while not finishing.is_set():
        records = texts(consumer.consume(JOB["batch"], 0.1))
        if not records:
            continue
        wanted = transactions % JOB["abortEvery"] != 0
        transactions += 1
        try:
            producer.begin_transaction()
            for record in records:
                place = f"{record.partition()}:{record.offset()}"
                to = (record.partition() + record.offset()) % JOB["outputPartitions"]
                producer.produce(JOB["output"], partition=to, value=place if wanted else f"aborted {place}")
            offsets = {record.partition(): record.offset() + 1 for record in records}
            positions = [TopicPartition(JOB["input"], partition, offset) for partition, offset in offsets.items()]
            send_offsets(producer, positions, consumer.consumer_group_metadata())
            if wanted:
                commit(producer)
                emit(event="committed", records=len(records))
                continue
            producer.flush(TIMEOUT_S)
            producer.abort_transaction(TIMEOUT_S)
            emit(event="aborted", reason=None)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            producer.abort_transaction(TIMEOUT_S)
            emit(event="aborted", reason=str(error))
        rewind(consumer)
    consumer.close()


def commit(producer):
    while True:
        try:
            return producer.commit_transaction(TIMEOUT_S)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def rewind(consumer):
    """Seeks to the committed offsets, to reprocess the input of an aborted transaction."""
    for at in consumer.committed(consumer.assignment(), TIMEOUT_S):
        try:
            consumer.seek(TopicPartition(at.topic, at.partition, at.offset if at.offset >= 0 else OFFSET_BEGINNING))
        except KafkaException as error:
            # The partition was revoked. Its new owner starts at the committed offset.
            if error.args[0].code() != KafkaError._STATE:
                raise


def read():
    """Reads each partition up to its final record, whose value is `end`."""
    topic = JOB["topic"]
    consumer = Consumer(base(group_id="unused", enable_auto_commit=False, isolation_level=JOB["isolation"]))
    open_partitions = set(consumer.list_topics(topic, TIMEOUT_S).topics[topic].partitions)
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in open_partitions])
    while open_partitions:
        values = []
        for record in texts(consumer.consume(1_000, 0.2)):
            if record.value() == b"end":
                open_partitions.discard(record.partition())
            else:
                values.append(record.value().decode())
        if values:
            emit(event="read", values=values)
    consumer.close()


def finish_with_input():
    sys.stdin.read()
    finishing.set()


threading.Thread(target=finish_with_input, daemon=True).start()
if "topic" in JOB:
    read()
else:
    transform()
