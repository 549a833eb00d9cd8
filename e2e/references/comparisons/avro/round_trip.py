"""Confluent's serializer -> Kafka -> HTTP read -> HTTP write -> Kafka -> Confluent's deserializer. Prints a summary."""

import base64
import collections
import json
import random
import sys
import urllib.error
import urllib.request

from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from generate import Generator

gateway, registry_url, brokers, seed, schema_count, value_count = sys.argv[1:]
registry = SchemaRegistryClient({"url": registry_url})
BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}
deserializer = AvroDeserializer(registry, return_record_name=True, conf=BY_TOPIC)
PARTS = (MessageField.KEY, MessageField.VALUE)
MONEY = {"type": "record", "name": "common.Money", "fields": [{"name": "cents", "type": ["int", "long"]}]}
ROOTS = [*({"type": name} for name in ("bytes", "string", "long", "double")), {"type": "array", "items": ["float", "double"]}]
Case = collections.namedtuple("Case", "subject schema parts headers tests other_spelling")


def http(method, path, body=None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(gateway + path, data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def read(topic, value_format):
    return http("GET", f"/topics/{topic}/records?limit=10000&max_bytes=16000000&value_format={value_format}")["records"]


def stored(record):
    key = base64.b64decode(record["key_b64"]) if "key_b64" in record else record["key"].encode()
    headers = [(name, base64.b64decode(text) if rest else text.encode()) for name, text, *rest in record["headers"]]
    return [key, base64.b64decode(record["value"])], headers


def deserialized(subject, parts, headers):
    values = []
    for at, (part, data) in enumerate(zip(PARTS, parts)):
        # The deserializer rejects five bytes or fewer, even with the GUID in a header. It accepts that as a prefix too.
        if len(data) > 5:
            values.append(deserializer(data, SerializationContext(subject, part, headers)))
        else:
            values.append(deserializer(headers[at][1] + data, SerializationContext(subject, part)) if headers else data)
    return comparable(values)


def comparable(value):
    """NaN equals NaN, 0.0 differs from -0.0, 7 from 7.0, and the order of a map does not count."""
    if isinstance(value, dict):
        return {name: comparable(member) for name, member in value.items()}
    return [comparable(item) for item in value] if isinstance(value, (list, tuple)) else repr(value)


def serialize(index):
    has_reference = index % 5 == 4
    generator = Generator(random.Random(f"{seed} {index}"), [MONEY] if has_reference else [])
    schema = ROOTS[index] if index < len(ROOTS) else generator.record(0)
    references = [SchemaReference(MONEY["name"], "money", 1)] if has_reference and index >= len(ROOTS) else []
    conf = {**BY_TOPIC, **({"schema.id.serializer": header_schema_id_serializer} if index % 3 == 2 else {})}
    serializer = AvroSerializer(registry, Schema(json.dumps(schema), "AVRO", references), conf=conf)
    for _ in range(int(value_count)):
        generator.other_spelling = None
        pairs, headers = [generator.value(schema) for _ in PARTS], []
        parts = [serializer(pair[0], SerializationContext(f"s{index}", part, headers)) for part, pair in zip(PARTS, pairs)]
        yield Case(f"s{index}", schema, parts, headers, [pair[1] for pair in pairs], generator.other_spelling)


registry.register_schema("money", Schema(json.dumps(MONEY), "AVRO"))
for name in ("originals", "copies"):
    http("PUT", f"/topics/{name}", {"partitions": 1})
cases = [case for index in range(int(schema_count)) for case in serialize(index)]
producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True})
for case in cases:
    producer.produce("originals", key=case.parts[0], value=case.parts[1], headers=case.headers)
assert producer.flush(60) == 0

outcomes, failures, written = collections.Counter(), [], []
by_subject = collections.defaultdict(list)


def fail(case, what, detail):
    outcomes[what] += 1
    failures.append({"what": what, "schema": json.dumps(case.schema), "detail": str(detail)[:1000]})


for case, record in zip(cases, read("originals", "schema"), strict=True):
    is_decoded = "key_schema" in record and "schema" in record
    if is_decoded and case.tests[0](record["key_json"]) and case.tests[1](record["value"]):
        by_subject[case.subject].append((case, record))
    else:
        fail(case, "read as another value", record)

for group in by_subject.values():
    first = group[0][1]
    envelopes = [{"key": record["key_json"], "value": record["value"], "headers": record["headers"]} for _, record in group]
    try:
        http("POST", f"/topics/copies/records?schema={first['schema']['id']}&key_schema={first['key_schema']['id']}", envelopes)
        written += group
    except urllib.error.HTTPError as error:
        reason = error.read()
        for case, _ in group:
            fail(case, "write rejected", reason)

for (case, record), copy, again in zip(written, read("copies", "base64"), read("copies", "schema"), strict=True):
    parts, headers = stored(copy)
    # The deserializer reports the branch of a record only; reading the copy again shows that of every union.
    is_same_value = deserialized(case.subject, parts, headers) == deserialized(case.subject, case.parts, case.headers)
    is_same_json = all(comparable(record[name]) == comparable(again.get(name)) for name in ("key_json", "value"))
    if not is_same_value or not is_same_json or headers != case.headers:
        fail(case, "written as another value", record)
    elif parts == case.parts:
        outcomes["same bytes"] += 1
    elif case.other_spelling is not None:
        outcomes[case.other_spelling] += 1
    else:
        fail(case, "written as other bytes", record)

print(json.dumps({"outcomes": outcomes, "failures": failures[:5]}))
