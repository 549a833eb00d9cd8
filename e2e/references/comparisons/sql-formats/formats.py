"""Reads each of our records with an outside implementation, and prints the value and its re-encoding."""

import csv
import decimal
import io
import json
import pathlib
import random
import sys
import tempfile

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory, text_format
from grpc_tools import protoc

sys.path.append(str(pathlib.Path(__file__).parent.parent / "avro"))
from generate import Generator

given = json.load(sys.stdin)
registry = SchemaRegistryClient(
    {"url": given["url"], "basic.auth.user.info": given["user"], "ssl.ca.location": given["caFile"]}
)
BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}

# The files that the registry has built in, which protoc lacks.
IMPORTS = {
    "google/type/date.proto": "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
    "google/type/timeofday.proto": """package google.type;
        message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }""",
    "confluent/type/decimal.proto": """package confluent.type;
        message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }""",
    "confluent/meta.proto": """package confluent; import "google/protobuf/descriptor.proto";
        message Meta { string doc = 1; map<string, string> params = 2; }
        extend google.protobuf.FieldOptions { Meta field_meta = 1088; }""",
}


def context(topic):
    return SerializationContext(topic, MessageField.VALUE)


def schema_of(topic):
    return registry.get_latest_version(f"{topic}-value").schema


def compile_message(text):
    with tempfile.TemporaryDirectory() as directory:
        files = {name: f'syntax = "proto3"; {body}' for name, body in IMPORTS.items()}
        for name, body in {**files, "row.proto": text}.items():
            path = pathlib.Path(directory, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(body)
        includes = [f"-I{directory}", f"-I{pathlib.Path(protoc.__file__).parent / '_proto'}"]
        assert protoc.main(["protoc", *includes, "--include_imports", f"-o{directory}/set", "row.proto"]) == 0
        compiled = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(directory, "set").read_bytes())
    return message_factory.GetMessages(compiled.file)["ConnectDefault1"]


def avro(data):
    value = AvroDeserializer(registry, conf=BY_TOPIC)(data, context("AVRO"))
    shown = "|".join(map(str, value.values()))
    return shown, AvroSerializer(registry, schema_of("AVRO"), conf=BY_TOPIC)(value, context("AVRO"))


def json_schema(data):
    value = JSONDeserializer(None, schema_registry_client=registry, conf=BY_TOPIC)(data, context("JSON_SR"))
    serializer = JSONSerializer(schema_of("JSON_SR"), registry, conf=BY_TOPIC)
    return "|".join(map(str, value.values())), serializer(value, context("JSON_SR"))


def plain_json(data):
    shown = "|".join(map(str, json.loads(data, parse_float=decimal.Decimal).values()))
    return shown, json.dumps({name.lower(): item for name, item in json.loads(data).items()}, indent=1).encode()


Message = compile_message(schema_of("PROTOBUF").schema_str)


def bare_protobuf(data):
    message = Message.FromString(data)
    return text_format.MessageToString(message, as_one_line=True, as_utf8=True), message.SerializeToString()


def protobuf(data):
    shown, written = bare_protobuf(data[6:])
    return shown, data[:6] + written


def delimited(data):
    [cells] = csv.reader(io.StringIO(data.decode(), newline=""), strict=True)
    output = io.StringIO(newline="")
    csv.writer(output).writerow(cells)
    return "|".join(cells), output.getvalue().encode()


FORMATS = {
    "AVRO": avro,
    "JSON_SR": json_schema,
    "JSON": plain_json,
    "PROTOBUF": protobuf,
    "PROTOBUF_NOSR": bare_protobuf,
    "DELIMITED": delimited,
}
copies = []
for record in given["records"]:
    shown, written = FORMATS[record["format"]](bytes.fromhex(record["hex"]))
    copies.append({"shown": shown, "hex": written.hex()})

topics = []
for index in range(given["randomSchemas"]):
    generator = Generator(random.Random(f"{given['seed']} {index}"))
    schema = generator.record(0)
    schema["fields"].append({"name": "position", "type": "int"})
    serializer = AvroSerializer(registry, Schema(json.dumps(schema), "AVRO"), conf=BY_TOPIC)
    values = [{**generator.value(schema)[0], "position": position} for position in range(5)]
    topics.append([serializer(value, context(f"random-{index}")).hex() for value in values])

json.dump({"copies": copies, "topics": topics}, sys.stdout)
