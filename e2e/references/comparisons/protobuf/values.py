"""Writes and reads Protobuf records with Confluent's serializer and deserializer. Reads a request in JSON."""
import base64, io, json, math, os, random, sys, tempfile
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, text_format
from google.protobuf.descriptor import FieldDescriptor as Field
from grpc_tools import protoc

request = json.load(sys.stdin)
registry = SchemaRegistryClient({"url": request["registry"]})
pool = descriptor_pool.Default()
rng = random.Random(request.get("seed"))


def class_of(name):
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))


def load(schemas):
    with tempfile.TemporaryDirectory() as folder:
        for name, text in schemas.items():
            with open(os.path.join(folder, name), "w") as file:
                file.write(text)
        output = os.path.join(folder, "descriptors")
        built_in = os.path.join(os.path.dirname(protoc.__file__), "_proto")
        assert protoc.main(["protoc", f"-I{folder}", f"-I{built_in}", f"-o{output}", *schemas]) == 0
        with open(output, "rb") as file:
            for proto in descriptor_pb2.FileDescriptorSet.FromString(file.read()).file:
                pool.Add(proto)


FLOATS = [0.0, -0.0, 0.1, -1.5, 1e20, 2.0**-149, 3.4028234663852886e38, math.inf, -math.inf, math.nan]
SCALARS = {
    Field.CPPTYPE_INT32: [0, 1, -1, 2**31 - 1, -(2**31)],
    Field.CPPTYPE_UINT32: [0, 1, 2**31, 2**32 - 1],
    Field.CPPTYPE_INT64: [0, -1, 2**53 + 1, 2**63 - 1, -(2**63)],
    Field.CPPTYPE_UINT64: [0, 2**53 + 1, 2**63, 2**64 - 1],
    Field.CPPTYPE_FLOAT: FLOATS,
    Field.CPPTYPE_DOUBLE: FLOATS + [5e-324, 1.7976931348623157e308, 2.0**63, 1.2345678901234567e20],
    Field.CPPTYPE_BOOL: [False, True],
}
STRINGS = ["", "a", "1", "null", "NaN", "\ufeffbom", "é😀\u0000\u2028", '"\\\n', "__proto__", "constructor"]
TIMES = {
    "google.protobuf.Timestamp": [(0, 0), (-62135596800, 0), (253402300799, 999999999), (-1, 1000000), (17, 123456000)],
    "google.protobuf.Duration": [(0, 0), (0, -1), (-1, -500000000), (315576000000, 999999999), (1, 1000)],
}


def scalar(field):
    if field.enum_type:
        numbers = [value.number for value in field.enum_type.values]
        is_open = not field.enum_type.is_closed and field.enum_type.name != "NullValue"
        return rng.choice(numbers + ([42, -(2**31)] if is_open else []))
    if field.type == Field.TYPE_BYTES:
        return rng.choice([b"", b"\xff\x00\xfe", bytes(range(256))])
    return rng.choice(STRINGS if field.type == Field.TYPE_STRING else SCALARS[field.cpp_type])


def any_json(depth):
    leaves = [None, True, -0.0, 0.1, 1e20, 2.0**63, *STRINGS]
    if depth == 0 or rng.random() < 0.6:
        return rng.choice(leaves)
    items = [any_json(depth - 1) for _ in range(rng.randrange(3))]
    return items if rng.random() < 0.5 else {rng.choice(STRINGS[:6]): item for item in items}


def fill(message, depth):
    name = message.DESCRIPTOR.full_name
    message.SetInParent()
    if name in TIMES:
        message.seconds, message.nanos = rng.choice(TIMES[name])
    elif name == "google.protobuf.FieldMask":
        message.paths.extend(rng.sample(["a", "foo_bar.baz"], rng.randrange(3)))
    elif name == "google.protobuf.Any":
        inner = ["common.Money", "three.Scalars", "google.protobuf.Duration", "google.protobuf.Int64Value"]
        message.Pack(fill(class_of(rng.choice(inner))(), 0))
    elif name == "google.protobuf.Value":
        json_format.ParseDict(any_json(2), message)
    else:
        for field in message.DESCRIPTOR.fields:
            is_choice = field.containing_oneof and len(field.containing_oneof.fields) > 1
            if field.is_required or rng.random() < (0.15 if is_choice else 0.6):
                fill_field(message, field, depth)
    return message


def fill_field(message, field, depth):
    is_map = field.message_type and field.message_type.GetOptions().map_entry
    if field.message_type and not is_map and depth == 0:
        return
    value = getattr(message, field.name) if field.is_repeated or field.message_type else None
    for _ in range(rng.randrange(4) if field.is_repeated else 1):
        if is_map:
            key, item = field.message_type.fields
            if item.message_type:
                fill(value[scalar(key)], 0)
            else:
                value[scalar(key)] = scalar(item)
        elif field.message_type:
            fill(value.add() if field.is_repeated else value, depth - 1)
        elif field.is_repeated:
            value.append(scalar(field))
        else:
            setattr(message, field.name, scalar(field))


def write():
    """Each case has a type and its text format, its bytes in hex, or neither: then it is random."""
    serializers = {}
    for case in request["cases"]:
        kind = class_of(case["type"])
        message = kind.FromString(bytes.fromhex(case.get("hex", "")))
        if "text" in case:
            text_format.Parse(case["text"], message)
        elif "hex" not in case:
            fill(message, 3)
        if kind not in serializers:
            serializers[kind] = ProtobufSerializer(kind, registry, {"subject.name.strategy.type": "TOPIC"})
        topic = kind.DESCRIPTOR.file.package
        yield base64.b64encode(serializers[kind](message, SerializationContext(topic, "value"))).decode()


def served_type(record):
    """The message that the record's id and indexes name, in the descriptor that the registry serves."""
    reader = deserializer("google.protobuf.Empty")
    stream = io.BytesIO(record[5:])
    numbers = iter(lambda: stream.read(1)[0] >> 1, None)
    indexes = [next(numbers) for _ in range(next(numbers))] or [0]
    proto, served = reader._get_parsed_schema(registry.get_schema(int.from_bytes(record[1:5], "big"), fmt="serialized"))
    return reader._get_message_desc(served, served.FindFileByName(proto.name), indexes)


deserializers = {}
# With it, the content of an Any is printed as bytes, which may be malformed.
NO_TYPES = descriptor_pool.DescriptorPool()


def deserializer(kind):
    if kind not in deserializers:
        message_class = class_of(kind) if isinstance(kind, str) else message_factory.GetMessageClass(kind)
        deserializers[kind] = ProtobufDeserializer(message_class, {"subject.name.strategy.type": "TOPIC"}, registry)
    return deserializers[kind]


def describe(message):
    """The bytes reveal differences that the text hides, such as unknown fields."""
    text = text_format.MessageToString(message, as_one_line=True, as_utf8=True, descriptor_pool=NO_TYPES)
    encoded = message.SerializeToString(deterministic=True)
    return {"type": message.DESCRIPTOR.full_name, "text": text, "hex": encoded.hex()}


def read():
    """Each item is a record in base64, or a type with its JSON."""
    for item in request["items"]:
        if isinstance(item, str):
            record = base64.b64decode(item)
            yield describe(deserializer(served_type(record))(record, SerializationContext("any", "value")))
        else:
            yield describe(json_format.Parse(item["json"], class_of(item["type"])()))


load(request["schemas"])
json.dump(list(write() if "cases" in request else read()), sys.stdout)
