"""aiokafka, or librdkafka with the given group protocol. See forwarding-services.ts."""

import asyncio
import sys

VARIANT, SERVERS, NAME = sys.argv[1:]


def with_librdkafka():
    from confluent_kafka import Consumer, Producer

    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": NAME, "group.protocol": VARIANT})
    producer = Producer({"bootstrap.servers": SERVERS})
    consumer.subscribe(["in"])
    while True:
        message = consumer.poll()
        if message.error():
            print("failed", message.error(), flush=True)
        else:
            print("read", message.value().decode(), flush=True)
            producer.produce("out", f"{NAME} {message.value().decode()}")


async def with_aiokafka():
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

    consumer = AIOKafkaConsumer("in", bootstrap_servers=SERVERS, group_id=NAME)
    async with AIOKafkaProducer(bootstrap_servers=SERVERS) as producer, consumer:
        async for message in consumer:
            print("read", message.value.decode(), flush=True)
            await producer.send("out", f"{NAME} {message.value.decode()}".encode())


if VARIANT == "aiokafka":
    asyncio.run(with_aiokafka())
else:
    with_librdkafka()
