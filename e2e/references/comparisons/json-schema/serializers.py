"""Confluent's JSON serializer and deserializer. Each line becomes the base64 of a record that the serializer wrote."""

import base64
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

client = SchemaRegistryClient({"url": sys.argv[1]})
# With the standard library's JSON, which keeps integers of any size, whether or not orjson is installed.
deserializer = JSONDeserializer(None, schema_registry_client=client, json_decode=json.loads)
latest = {"auto.register.schemas": False, "use.latest.version": True}

for line in sys.stdin:
    case = json.loads(line)
    context = SerializationContext(case["topic"], MessageField.VALUE)
    if "record" in case:
        value = deserializer(base64.b64decode(case["record"]), context)
        serializer = JSONSerializer(None, client, conf=latest, json_encode=json.dumps)
    else:
        value = json.loads(case["json"])
        serializer = JSONSerializer(case["schema"], client, json_encode=json.dumps)
    print(base64.b64encode(serializer(value, context)).decode())
