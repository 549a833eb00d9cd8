"""Seeded Avro schemas and values. A value is a pair: what fastavro writes, and a test of the JSON that it should be."""

import decimal
import math
import struct
import uuid

decimal.getcontext().prec = 200

INTS = [0, 1, -1, 7, 63, 64, -65, 2**24 + 1, 123456789, 2**31 - 1, -(2**31)]
LONGS = INTS + [2**31, 2**53 - 1, 2**53, 2**53 + 1, 2**60, 10**18, 2**63 - 1, -(2**63)]
FLOATS = [0.0, -0.0, 7.0, 0.1, 1.5, 1234567.891, 2.0**31, 2.0**60, 1e20, 1e21, 1e-45, 3.4028234663852886e38]
FLOATS += [math.nan, math.inf, -math.inf]
DOUBLES = FLOATS + [5e-324, 1.7976931348623157e308, 2.0**53 + 2, 0.1 + 0.2, 1 / 3, -1e-7]
STRINGS = ["", "A", "NaN", "12.34", "007", "null", "Zoë", "日本語", "😀", "\x00\x04", 'a"\\\r\n', "\ufffd", "\ufeffx"]
BYTES = [b"", b"A", b"NaN", b"12.34", b"\x00\xff", b"\x04\xd2", bytes(range(256))]
MAP_KEYS = ["", "a", "v", "long", "string", "map", "__proto__", "constructor", "ü", "2", "1"]
FIELD_NAMES = ["v", "id", "long", "string", "constructor", "__proto__"]
PRIMITIVES = ["boolean", "int", "long", "float", "double", "string", "bytes"]
DAY_S = 86_400
YEAR_1_S, YEAR_9999_S = -62_135_596_800, 253_402_300_799
# The type and the range of what Python's datetime can read back.
TIMES = {
    "date": ("int", YEAR_1_S // DAY_S, YEAR_9999_S // DAY_S),
    "time-millis": ("int", 0, DAY_S * 10**3 - 1),
    "time-micros": ("long", 0, DAY_S * 10**6 - 1),
    "timestamp-millis": ("long", YEAR_1_S * 10**3, YEAR_9999_S * 10**3),
    "timestamp-micros": ("long", YEAR_1_S * 10**6, YEAR_9999_S * 10**6),
    "timestamp-nanos": ("long", -(2**63), 2**63 - 1),
    "local-timestamp-millis": ("long", YEAR_1_S * 10**3, YEAR_9999_S * 10**3),
    "local-timestamp-micros": ("long", YEAR_1_S * 10**6, YEAR_9999_S * 10**6),
}


def branch_name(schema):
    if isinstance(schema, str):
        return schema
    return schema.get("name", schema["type"])


class Generator:
    def __init__(self, random, known=()):
        self.random = random
        self.named = {schema["name"]: schema for schema in known}
        self.count = 0
        # Set by a value that has another valid encoding, which is the one that Vitrine writes.
        self.other_spelling = None

    def define(self, kind, **members):
        self.count += 1
        schema = {"type": kind, "name": f"{self.random.choice(['shop', 'a.b'])}.T{self.count}", **members}
        self.named[schema["name"]] = schema
        return schema

    def record(self, depth):
        schema = self.define("record", fields=[])
        for name in self.random.sample(FIELD_NAMES, self.random.randint(1, 3)):
            field = {"name": name, "type": self.schema(depth + 1)}
            if field["type"] == "long":
                field["default"] = 2**63 - 1
            schema["fields"].append(field)
        if self.random.random() < 0.2:
            schema["fields"].append({"name": "next", "type": ["null", schema["name"]], "default": None})
        return schema

    def union(self, depth):
        pick = self.random.choice
        twin = pick(["long", "double", "string"])
        families = [
            lambda: ["int", "long", "float", "double", self.decimal()],
            lambda: ["string", "double", pick(["bytes", self.decimal()]), self.enum(), self.define("fixed", size=1)],
            lambda: [self.define("record", fields=[{"name": "v", "type": pick([twin, "float"])}]) for _ in range(3)],
            lambda: ["int", twin, {"type": "map", "values": twin}, self.define("record", fields=[{"name": twin, "type": twin}])],
        ]
        if self.random.random() < 0.6:
            before = set(self.named)
            family = pick(families)()
            branches = self.random.sample(family, self.random.randint(2, len(family)))
            for name in set(self.named) - before - {branch_name(branch) for branch in branches}:
                del self.named[name]
            branches.insert(self.random.randint(0, len(branches)), "null")
            return branches
        return self.random.sample(["null", self.schema(depth + 1, may_be_union=False)], 2)

    def enum(self):
        return self.define("enum", symbols=["A", "NaN", "B"])

    def decimal(self):
        precision, scale = self.random.choice([(1, 0), (4, 2), (10, 2), (5, 5), (19, 0), (38, 9), (100, 50)])
        members = {"logicalType": "decimal", "precision": precision, "scale": scale}
        if self.random.random() < 0.6:
            return {"type": "bytes", **members}
        return self.define("fixed", size=math.ceil((precision * math.log2(10) + 1) / 8) + 1, **members)

    def logical(self):
        name = self.random.choice([*TIMES, "uuid", "duration"])
        if name == "duration":
            return self.define("fixed", size=12, logicalType=name)
        return {"type": "string" if name == "uuid" else TIMES[name][0], "logicalType": name}

    def schema(self, depth, may_be_union=True):
        done = [name for name, schema in self.named.items() if schema["type"] != "record" or name.startswith("common.")]
        makers = [lambda: self.random.choice(PRIMITIVES)] * 2 + [self.decimal, self.logical, self.enum]
        makers += [lambda: self.random.choice(done)] if done else []
        if depth < 4:
            makers += [lambda: self.record(depth)]
            makers += [lambda: {"type": "array", "items": self.schema(depth + 1)}]
            makers += [lambda: {"type": "map", "values": self.schema(depth + 1)}]
            makers += [lambda: self.union(depth)] * 5 if may_be_union else []
        return self.random.choice(makers)()

    def value(self, schema, depth=0):
        pick = self.random.choice
        if isinstance(schema, list):
            branch = "null" if depth > 8 and "null" in schema else pick(schema)
            if branch == "null":
                return exactly(None)
            name, (value, is_it) = branch_name(branch), self.value(branch, depth + 1)
            is_optional = len([other for other in schema if other != "null"]) == 1
            is_named = lambda got: isinstance(got, dict) and list(got) == [name] and is_it(got[name])
            return (name, value), lambda got: is_it(got) or (not is_optional and is_named(got))
        schema = self.named.get(schema, {"type": schema}) if isinstance(schema, str) else schema
        kind, logical = schema["type"], schema.get("logicalType")
        if logical == "decimal":
            return self.decimal_value(schema)
        if logical == "uuid":
            return exactly(str(uuid.UUID(int=self.random.getrandbits(128))))
        if logical == "duration":
            raw = struct.pack("<III", *(self.random.randrange(2**24) for _ in range(3)))
            return raw, lambda got: got == raw.decode("latin1")
        if logical in TIMES:
            _, least, most = TIMES[logical]
            return exactly(pick([least, most, 0, self.random.randint(least, most)]))
        if kind in ("record", "map"):
            if kind == "record":
                types = {field["name"]: field["type"] for field in schema["fields"]}
            else:
                types = dict.fromkeys(self.random.sample(MAP_KEYS, pick([0, 1, 1, 3])), schema["values"])
                if len(types) > 1 and any(key.isdigit() for key in types):
                    self.other_spelling = "map order"
            members = {name: self.value(of, depth + 1) for name, of in types.items()}
            has_all = lambda got: set(got) == set(members) and all(members[name][1](got[name]) for name in got)
            return {name: pair[0] for name, pair in members.items()}, lambda got: isinstance(got, dict) and has_all(got)
        if kind == "array":
            items = [self.value(schema["items"], depth + 1) for _ in range(pick([0, 1, 3]))]
            has_all = lambda got: len(got) == len(items) and all(pair[1](one) for pair, one in zip(items, got))
            return [pair[0] for pair in items], lambda got: isinstance(got, list) and has_all(got)
        if kind in ("bytes", "fixed"):
            raw = pick(BYTES) if kind == "bytes" else pick([b"A" * schema["size"], self.random.randbytes(schema["size"])])
            return raw, lambda got: got == raw.decode("latin1")
        if kind in ("float", "double"):
            number = pick([*(FLOATS if kind == "float" else DOUBLES), self.random.uniform(-1e6, 1e6)])
            stored = struct.unpack("f", struct.pack("f", number))[0] if kind == "float" else number
            if not math.isfinite(stored):
                return number, exactly({"nan": "NaN", "inf": "Infinity", "-inf": "-Infinity"}[repr(stored)])[1]
            return number, lambda got: type(got) in (int, float) and repr(float(got)) == repr(stored)
        choices = {"boolean": [True, False], "int": INTS, "long": LONGS, "string": STRINGS}
        return exactly(pick(schema["symbols"] if kind == "enum" else choices[kind]))

    def decimal_value(self, schema):
        most = 10 ** schema["precision"] - 1
        usual = [number for number in [0, 1, -1, 127, 128, -128, -129, 1234, 12345] if abs(number) <= most]
        unscaled = self.random.choice([*usual, most, -most, self.random.randint(-most, most)])
        if schema["type"] == "bytes" and unscaled < 0 and (-unscaled).bit_count() == 1 and unscaled.bit_length() % 8 == 0:
            self.other_spelling = "decimal padding"
        number = decimal.Decimal(unscaled).scaleb(-schema["scale"])
        return number, exactly(format(number, "f"))[1]


def exactly(value):
    return value, lambda got: type(got) is type(value) and got == value
