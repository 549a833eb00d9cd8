"""Writes and reads one value of each type with Confluent's serializers; each read uses a new registry client."""

import json
import sys

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf.timestamp_pb2 import Timestamp

AVRO = '{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}'
JSON = '{"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}}'


def client():
    return SchemaRegistryClient({"url": sys.argv[1], **json.loads(sys.argv[2])})


def there_and_back(topic, serializer, deserializer, value):
    context = SerializationContext(topic, MessageField.VALUE)
    return deserializer(serializer(value, context), context)


order = {"id": 7}
stamp = Timestamp(seconds=7)
registry = client()
answers = {
    "avro": there_and_back("py-avro", AvroSerializer(registry, AVRO), AvroDeserializer(client()), order),
    "json": there_and_back("py-json", JSONSerializer(JSON, registry), JSONDeserializer(JSON), order),
    "protobuf": there_and_back(
        "py-protobuf",
        ProtobufSerializer(Timestamp, registry, {"use.deprecated.format": False}),
        ProtobufDeserializer(Timestamp, {"use.deprecated.format": False}),
        stamp,
    ).seconds,
    "subjects": registry.get_subjects(),
    "compatible": registry.test_compatibility("py-avro-value", Schema('"int"', "AVRO")),
    "level": registry.get_compatibility(),
    "deleted": registry.delete_subject("py-json-value"),
}
print(json.dumps(answers))
