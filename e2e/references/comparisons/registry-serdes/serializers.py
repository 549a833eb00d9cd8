"""Confluent's serializers. Prints what they write, reads our bytes for each record, and prints those that differ."""

import datetime
import decimal
import json
import pathlib
import random
import sys
import tempfile

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from grpc_tools import protoc

here = pathlib.Path(__file__).parent
sys.path.append(str(here.parent / "avro"))
from generate import Generator

given = json.loads(input())
registry = SchemaRegistryClient({"url": given["url"]})
BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}
IN_HEADER = {**BY_TOPIC, "schema.id.serializer": header_schema_id_serializer}
cases = []


def add(topic, serializer, deserializer, value):
    headers = []
    data = serializer(value, SerializationContext(topic, MessageField.VALUE, headers))
    expected = deserializer(data, SerializationContext(topic, MessageField.VALUE, headers))
    written = {"topic": topic, "hex": data.hex(), "headers": [[name, part.hex()] for name, part in headers]}
    cases.append((written, deserializer, expected))


def comparable(value):
    """NaN equals NaN, 0.0 differs from -0.0, 7 from 7.0, and the order of a map does not count."""
    if isinstance(value, dict):
        return {name: comparable(member) for name, member in value.items()}
    return [comparable(item) for item in value] if isinstance(value, (list, tuple)) else repr(value)


avro = AvroDeserializer(registry, return_record_name=True, conf=BY_TOPIC)
moment = datetime.datetime(2024, 3, 1, 12, 0, 0, 123456, datetime.UTC)
order = {"id": 2**63 - 1, "price": decimal.Decimal("-12345678901234567890.10"), "blob": b"\0\xff", "at": moment, "n": 7}
for topic, conf in (("avro", BY_TOPIC), ("avro-header", IN_HEADER)):
    add(topic, AvroSerializer(registry, given["avro"], conf=conf), avro, order)
add("avro-resolved", AvroSerializer(registry, given["avro"], conf=BY_TOPIC), AvroDeserializer(registry, given["reader"], conf=BY_TOPIC), order)

for index in range(given["randomSchemas"]):
    generator = Generator(random.Random(f"{given['seed']} {index}"))
    schema = generator.record(0)
    # The deserializer rejects a record without data.
    schema["fields"].append({"name": "padding", "type": "int", "default": 0})
    serializer = AvroSerializer(registry, Schema(json.dumps(schema), "AVRO"), conf=BY_TOPIC)
    for _ in range(10):
        add(f"avro-random-{index}", serializer, avro, generator.value(schema)[0])

with tempfile.TemporaryDirectory() as directory:
    for name, text in given["protos"].items():
        pathlib.Path(directory, name).write_text(text)
    includes = [f"-I{directory}", f"-I{pathlib.Path(protoc.__file__).parent / '_proto'}"]
    assert protoc.main(["protoc", *includes, f"--python_out={directory}", *given["protos"]]) == 0
    sys.path.append(directory)
    from order_pb2 import Order
line = Order.Line(id=2**64 - 1, blob=b"\0\xff", price={"cents": -5}, at=moment, kind="SALE", ratios=[0.5, float("inf")])
for topic, conf in (("protobuf", BY_TOPIC), ("protobuf-header", IN_HEADER)):
    # The serializer's client has cached the schema as text, which the deserializer cannot parse.
    reader = ProtobufDeserializer(Order.Line, BY_TOPIC, SchemaRegistryClient({"url": given["url"]}))
    add(topic, ProtobufSerializer(Order.Line, registry, conf), reader, line)

for topic, conf in (("json", BY_TOPIC), ("json-header", IN_HEADER)):
    reader = JSONDeserializer(None, schema_registry_client=registry, conf=BY_TOPIC)
    add(topic, JSONSerializer(given["json"], registry, conf=conf), reader, {"id": 2**53 + 1, "name": "é", "ratio": 0.1})

print(json.dumps([written for written, _, _ in cases]), flush=True)
differences = []
for (written, deserializer, expected), copies in zip(cases, json.loads(input()), strict=True):
    for copy in copies:
        found = deserializer(bytes.fromhex(copy), SerializationContext(written["topic"], MessageField.VALUE))
        if comparable(found) != comparable(expected):
            differences.append([written["topic"], repr(expected)[:500], repr(found)[:500]])
print(json.dumps(differences[:5]), flush=True)
