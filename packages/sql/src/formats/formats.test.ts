import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Big } from "big.js";
import { describe, expect, test } from "vitest";
import type { Format, FormatName, TopicLayout } from "../catalog/definitions.ts";
import { SqlError, ValueError } from "../language/errors.ts";
import { parseType } from "../language/parse.ts";
import { type Field, formatType, type TypeOf } from "../language/types.ts";
import type { Row } from "../values/value.ts";
import { checkFormat, createCodec } from "./create-codec.ts";
import { inferLayout } from "./infer-topic.ts";
import { internalSerde } from "./internal.ts";
import { keySerde, windowedKeySerde } from "./keys.ts";
import { RecordPrinter } from "./print.ts";
import { awaitRegistryStart, inferColumns, registerSchemas, schemaExists } from "./registry-access.ts";
import { runBlocking } from "./registry/connection.ts";

const registry = { url: "mock://sql-formats" };
const context = { topic: "t", isKey: true, headers: [] };
const fieldsOf = (text: string) => (parseType(`STRUCT<${text}>`) as TypeOf<"STRUCT">).fields;
const textOf = (fields: readonly Field[]) =>
  fields.map(({ name, type }) => `${name} ${formatType(type).replaceAll("`", "")}`).join(", ");
const formatOf = (name: FormatName, options?: Partial<Format>): Format => ({ name, isWrapped: true, ...options });
const hex = (text: string) => Buffer.from(text.replaceAll(" ", ""), "hex");

let topics = 0;
function codecOf(name: FormatName, columns: string, options?: Partial<Format>, topic = `t${++topics}`) {
  const codec = createCodec({
    format: formatOf(name, options),
    columns: fieldsOf(columns),
    topic,
    isKey: false,
    registry,
  });
  return {
    read: (data: string | Uint8Array) => codec.decode(Buffer.from(data), []),
    write: (row: Row) => Buffer.from(codec.encode(row)!),
    codec,
  };
}

function register(subject: string, schemaType: "AVRO" | "JSON" | "PROTOBUF", schema: string | object): number {
  const body = { schemaType, schema: typeof schema === "string" ? schema : JSON.stringify(schema) };
  return runBlocking(
    registry,
    (function* () {
      return (yield { method: "POST", path: `/subjects/${subject}/versions`, body } as const).id!;
    })(),
  );
}

const framed = (id: number, payload: Uint8Array) => Buffer.concat([hex(id.toString(16).padStart(10, "0")), payload]);
const record = (...fields: object[]) => ({ type: "record", name: "shop.Order", fields });

const FLAT = "a BOOLEAN, b INT, c BIGINT, d DOUBLE, e DECIMAL(30, 2), f STRING, g BYTES, h DATE, i TIME, j TIMESTAMP";
const FLAT_ROWS: Row[] = [
  [
    true,
    -(2 ** 31),
    2n ** 63n - 1n,
    Number.NaN,
    new Big("-1234567890123456789012345678.9"),
    'é,"\n😀',
    hex("00ff"),
    -1,
    86_399_999,
    -1,
  ],
  [false, 7, -(2 ** 53) + 1, -Infinity, new Big("2.5"), " x".repeat(40), hex(""), 20_000, 0, 1_709_294_400_123],
  [true, 0, -(2n ** 63n), 5e-324, new Big(0), "", hex("01"), 0, 1, 0],
];
const NESTED =
  "l ARRAY<STRUCT<x DECIMAL(4, 1), y ARRAY<BIGINT>>>, m MAP<STRING, TIMESTAMP>, `__proto__` STRUCT<map INT>";
const NESTED_ROW: Row = [[[new Big("0.5"), [2n ** 60n, 1]]], new Map([["__proto__", 5]]), [1]];

describe("every format", () => {
  const options = { nullableRepresentation: "OPTIONAL" } as const;

  test.each(["JSON", "JSON_SR", "AVRO", "PROTOBUF", "PROTOBUF_NOSR", "DELIMITED"] as const)(
    "XF2: %s preserves values",
    (name) => {
      const flat = codecOf(name, FLAT, options);
      for (const row of [...FLAT_ROWS, FLAT_ROWS[0]!.map(() => null)]) expect(flat.read(flat.write(row))).toEqual(row);
      if (name === "DELIMITED") return;
      const nested = codecOf(name, NESTED, options);
      expect(nested.read(nested.write(NESTED_ROW))).toEqual(NESTED_ROW);
      for (const bytes of [hex("ff"), nested.write(NESTED_ROW).subarray(0, -1)])
        expect(() => nested.read(bytes)).toThrow(ValueError);
    },
  );

  test.each(["JSON", "JSON_SR", "AVRO"] as const)("XF5: %s unwraps a single column", (name) => {
    const { read, write, codec } = codecOf(name, "a ARRAY<INT>", { isWrapped: false });
    expect(read(write([[1, null]]))).toEqual([[1, null]]);
    expect(codec.encode([null])).toBeNull();
  });

  test.each<[FormatName, string, boolean, RegExp]>([
    ["NONE", "a INT", true, /NONE cannot hold the key column A/],
    ["NONE", "a INT", false, /only a key format/],
    ["KAFKA", "a INT, b INT", true, /only one column/],
    ["KAFKA", "a BOOLEAN", true, /set KEY_FORMAT/],
    ["DELIMITED", "a ARRAY<INT>", false, /no ARRAY/],
    ["JSON", "a ARRAY<MAP<INT, INT>>", false, /STRING keys/],
    ["JSON", "a STRUCT<m MAP<STRING, INT>>", true, /key cannot contain a map/],
    ["AVRO", "a STRUCT<`b c` INT>", false, /`b c` is not a valid field name/],
    ["PROTOBUF", "a ARRAY<ARRAY<INT>>", false, /cannot nest/],
  ])("XF8: %s rejects %s", (name, columns, isKey, message) => {
    expect(() => checkFormat(formatOf(name), fieldsOf(columns), isKey)).toThrow(message);
  });
});

describe("text formats", () => {
  test.each<[FormatName, string, string, Row | RegExp]>([
    ["JSON", "id INT, name STRING", '{"Id":1,"iD":2,"other":3}', [1, null]],
    ["JSON", "id INT", '{"id":"bad","ID":2,"Id":3}', [2]],
    ["JSON", "`id` INT, id INT", '{"ID":1,"id":2}', [2, 1]],
    ["JSON", "constructor STRING, `__proto__` INT", '\ufeff{"__proto__":1}', [null, 1]],
    [
      "JSON",
      "a BIGINT, b BIGINT, c INT",
      '{"a":9007199254740993,"b":"-9223372036854775808","c":-0}',
      [2n ** 53n + 1n, -(2n ** 63n), 0],
    ],
    ["JSON", "a BIGINT, b INT, c DOUBLE", '{"a":1e18,"b":2.0,"c":0.10}', [10n ** 18n, 2, 0.1]],
    ["JSON", "a DECIMAL(25, 22)", '{"a":0.1000000000000000000001}', [new Big("0.1000000000000000000001")]],
    ["JSON", "a BOOLEAN, b TIMESTAMP, c DATE", '{"a":"TRUE","b":"1970-01-01T00:00:01Z","c":"2"}', [true, 1_000, 2]],
    [
      "JSON",
      "a STRING, b STRING, c STRING",
      '{"a":2.50,"b":{"x": [1.0, null]},"c":true}',
      ["2.50", '{"x":[1.0,null]}', "true"],
    ],
    ["JSON", "a STRING, b STRING", '{"a":0.0000001,"b":7}', ["0.0000001", "7"]],
    ["JSON", "a INT", "null", [null]],
    ["JSON", "a BIGINT", '{"a":9223372036854775808}', /^A: 9223372036854775808 is out of range/],
    ["JSON", "a STRUCT<b INT>", '{"a":{"b":1.5}}', /^A: B: 1.5 has a fraction/],
    ["JSON", "a STRING, b STRUCT<c INT>", '{"a":1.0,"b":2.0}', /^B: expected a JSON object, found 2/],
    ["JSON", "a DECIMAL(4, 1)", '{"a":0.25}', /more decimal places/],
    ["JSON", "a DECIMAL(4, 1)", '{"a":1e999999999}', /out of range/],
    ["JSON", "a TIME", '{"a":86400000}', /out of range/],
    ["JSON", "a BYTES", '{"a":"no base64!"}', /base64/],
    ["JSON", "a INT", "[1]", /expected a JSON object/],
    ["JSON", "a INT", "", /invalid JSON/],
    ["DELIMITED", "a STRING, b STRING, c INT, d INT", ',"", 5 ,""\r\n', [null, "", 5, null]],
    ["DELIMITED", "a STRING, b STRING", 'a"b,"x,""y"""', ['a"b', 'x,"y"']],
    ["DELIMITED", "a INT, b INT", "1", /expected 2 fields/],
    ["DELIMITED", "a INT, b INT", "1,2,", /found more/],
    ["DELIMITED", "a STRING, b INT", '"a"b,2', /closing quote/],
    ["KAFKA", "a INT", "12345", /4 bytes for INTEGER, found 5/],
  ])("%s reads (%s) from %s (XF1 XF3 XF4 XF6 XF7)", (name, columns, text, expected) => {
    const { read } = codecOf(name, columns);
    if (!(expected instanceof RegExp)) return expect(read(text)).toEqual(expected);
    expect(() => read(text)).toThrow(ValueError);
    expect(() => read(text)).toThrow(expected);
  });

  test("XF1: each JSON record has its own property order, and an unwanted column cannot fail", () => {
    const options = { format: formatOf("JSON"), columns: fieldsOf("a INT, b INT, c INT"), wanted: [true, true, false] };
    const codec = createCodec({ ...options, topic: "t", isKey: false, registry: null });
    const rows = ['{"a":1,"b":2,"c":"x"}', '{"b":3}', '{"b":4,"a":5}'].map((text) =>
      codec.decode(Buffer.from(text), []),
    );
    expect(JSON.stringify(rows)).toBe("[[1,2,null],[null,3,null],[5,4,null]]");
  });

  test("XF2, XF6: writes exact digits, numbers for times, and quotes", () => {
    const columns = "a DECIMAL(4, 2), b DOUBLE, c TIMESTAMP, d BYTES, e STRING, f STRING";
    const row = [new Big("2.5"), Infinity, 1, Buffer.from("abc"), "a\tb", null];
    expect(String(codecOf("JSON", columns).write(row))).toBe(
      '{"A":2.50,"B":"Infinity","C":1,"D":"YWJj","E":"a\\tb","F":null}',
    );
    expect(String(codecOf("DELIMITED", columns, { delimiter: "TAB" }).write(row))).toBe(
      '2.50\tInfinity\t1\tYWJj\t"a\tb"\t',
    );
  });
});

describe("keys and internal rows", () => {
  test.each(["KAFKA", "JSON", "DELIMITED", "AVRO", "PROTOBUF"] as const)(
    "XF9: equal %s keys have equal bytes",
    (name) => {
      const layout = { columns: fieldsOf("k DOUBLE"), format: formatOf(name, { isWrapped: false }), window: null };
      const serde = keySerde(layout, `keys-${name}`, registry);
      const bytes = Buffer.from(serde.serialize([0], context)!);
      expect(Buffer.from(serde.serialize([-0], context)!)).toEqual(bytes);
      expect(serde.toBinaryString?.([-0]) ?? bytes.toString("latin1")).toBe(bytes.toString("latin1"));
    },
  );

  test("XF9: a windowed key ends with its window", () => {
    const window = { type: "SESSION", sizeMs: null, retentionMs: null } as const;
    const serde = windowedKeySerde({ columns: fieldsOf("k INT"), format: formatOf("KAFKA"), window }, "t", null);
    const bytes = serde.serialize({ key: [-2], window: { startMs: 1, endMs: 2 } }, context);
    expect(bytes).toEqual(hex("fffffffe 0000000000000002 0000000000000001"));
  });

  test.each([[[70_000, 150_000]], [[10, 66_000, 5, 140_000, 430_000]], [[40_000, 40_000, 40_000, 40_000, 40_000]]])(
    "XF11: the internal format preserves a row that outgrows its buffer repeatedly, with strings of %j bytes",
    (sizes) => {
      const row = sizes.map((size, at) => String(at).repeat(size));
      const serde = internalSerde(row.map(() => ({ kind: "NULL" })));
      const read = serde.deserialize(serde.serialize(row, context)!, context)!;
      expect(read.map((value, at) => value === row[at])).toEqual(row.map(() => true));
    },
  );

  test("XF11: the internal format preserves every value, and its bytes are permanent", () => {
    const serdeOf = (row: Row) => internalSerde(row.map(() => ({ kind: "NULL" })));
    for (const row of [...FLAT_ROWS, NESTED_ROW, [-0, "\ud800", "ÿ", "€".repeat(50_000), null, 2 ** 31]]) {
      const serde = serdeOf(row);
      expect(serde.fromBinaryString(serde.toBinaryString(row)!)).toEqual(row);
      expect(serde.deserialize(serde.serialize(row, context)!, context)).toEqual(row);
    }
    const row = [null, true, -1, 0.5, "a", "€", hex("ff"), new Big(1), [false], new Map([[2n ** 53n, null]])];
    const stored = `01 00 02 03ffffffff 043fe0000000000000 060161 0702ac20 0801ff 090131 0a0101 0b01 0510${Buffer.from(String(2n ** 53n)).toString("hex")}00`;
    expect(serdeOf(row).serialize(row, context)).toEqual(hex(stored));
    expect(serdeOf([1, 2]).deserialize(hex("0102"), context)).toEqual([true, null]);
    for (const bad of ["0202", "0103ff", "010a7f", "01ff"])
      expect(() => serdeOf([1]).deserialize(hex(bad), context)).toThrow(ValueError);
  });
});

describe("Schema Registry", () => {
  const infer = async (topic: string, name: FormatName, options?: Partial<Format>, isKey = false) =>
    textOf(await inferColumns(registry, { topic, isKey, format: formatOf(name, options) }));
  const layoutOf = (topic: string, columns: string, valueFormat: Format): TopicLayout => ({
    topic,
    columns: fieldsOf(columns).map((field) => ({ ...field, role: "value" })),
    keyFormat: formatOf("NONE"),
    valueFormat,
    window: null,
    timestamp: null,
  });

  test.each(["AVRO", "JSON_SR", "PROTOBUF"] as const)(
    "XF13, XF14: a generated %s schema describes its columns",
    async (name) => {
      const columns = `${FLAT}, l ARRAY<STRUCT<x DECIMAL(4, 1)>>, m MAP<${name === "JSON_SR" ? "STRING" : "INT"}, DATE>`;
      const format = formatOf(name, { schemaFullName: "shop.Order", nullableRepresentation: "WRAPPER" });
      await registerSchemas(registry, layoutOf(`generated-${name}`, columns, format));
      expect(await infer(`generated-${name}`, name)).toBe(textOf(fieldsOf(columns)));
    },
  );

  test("XF14: infers columns from the schemas of other producers", async () => {
    const schemaId = register(
      "avro-value",
      "AVRO",
      record(
        { name: "rowtime", type: { type: "long", logicalType: "timestamp-micros" } },
        { name: "either", type: ["null", "int", { type: "enum", name: "Kind", symbols: ["A"] }] },
        { name: "next", type: ["null", "Order"] },
      ),
    );
    expect(await infer("avro", "AVRO")).toBe("rowtime BIGINT, EITHER STRUCT<INT INTEGER, KIND STRING>");
    expect(await infer("any", "AVRO", { schemaId })).toBe("rowtime BIGINT, either STRUCT<int INTEGER, Kind STRING>");
    const data = framed(schemaId, hex("01 0400 0202 00 00"));
    expect(codecOf("AVRO", "`rowtime` TIMESTAMP, either STRING, next STRUCT<`rowtime` INT>").read(data)).toEqual([
      -1,
      "A",
      [1],
    ]);

    register("avro-key", "AVRO", '"long"');
    expect(await infer("avro", "AVRO", {}, true)).toBe("ROWKEY BIGINT");
    register(
      "proto-value",
      "PROTOBUF",
      'syntax = "proto3"; message A {} message B { uint32 id = 1; oneof o { float x = 2; } }',
    );
    expect(await infer("proto", "PROTOBUF", { schemaFullName: "B" })).toBe("ID BIGINT, X DOUBLE");
    const decimal = {
      type: "string",
      title: "org.apache.kafka.connect.data.Decimal",
      "connect.parameters": { scale: "2" },
    };
    const properties = { a: { $ref: "#/$defs/a" }, b: { type: ["integer", "string"] }, c: { $ref: "#" }, d: decimal };
    const id = register("json-value", "JSON", { properties, $defs: { a: { type: ["null", "number"] } } });
    expect(await infer("json", "JSON_SR")).toBe("A DOUBLE, B STRING, D DECIMAL(64, 2)");
    expect(codecOf("JSON_SR", "d DECIMAL(4, 2)").read(framed(id, Buffer.from('{"d":"APo="}')))).toEqual([
      new Big("2.5"),
    ]);

    await expect(infer("json", "AVRO")).rejects.toThrow(/for the format JSON_SR, not AVRO/);
    await expect(infer("absent", "AVRO")).rejects.toThrow(/no subject absent-value/);
    await expect(inferColumns(null, { topic: "t", isKey: false, format: formatOf("AVRO") })).rejects.toThrow(SqlError);
    expect([await schemaExists(registry, { id }), await schemaExists(registry, { subject: "absent" })]).toEqual([
      true,
      false,
    ]);
  });

  test("XF12: reads records of older and newer schemas, also with the id in a header", () => {
    const older = register("versions-value", "AVRO", record({ name: "id", type: "int" }));
    const newer = register(
      "versions-value",
      "AVRO",
      record({ name: "x", type: "int" }, { name: "Id", type: "string" }),
    );
    const { read, codec } = codecOf("AVRO", "id BIGINT, name STRING");
    expect([read(framed(older, hex("0e"))), read(framed(newer, hex("00 0238")))].flat()).toEqual([7, null, 8, null]);
    expect(codec.decode(hex("0e"), [{ key: "__value_schema_id", value: framed(older, hex("")) }])).toEqual([7, null]);
    expect(() => read(framed(99_999, hex("0e")))).toThrow(/no schema with the id 99999/);
  });

  test("queries that need the registry wait for its first response, even if that is an error", async () => {
    let responses = 0;
    await using server = createServer((_, response) => response.writeHead(503).end(String(++responses)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const starting = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
    const responsesAfter = (name: FormatName) =>
      awaitRegistryStart(starting, [layoutOf("t", "n INT", formatOf(name))]).then(() => responses);
    expect(await responsesAfter("JSON")).toBe(0);
    expect(await Promise.all([responsesAfter("AVRO"), responsesAfter("PROTOBUF")])).toEqual([1, 1]);
  });

  test("XF13: writes with the subject's schema or the declared one, and a declaration adds no version", async () => {
    const schemaId = register(
      "own-value",
      "AVRO",
      record({ name: "id", type: "long" }, { name: "n", type: "int", default: 1 }),
    );
    await registerSchemas(registry, layoutOf("own", "n INT", formatOf("AVRO")));
    for (const { write } of [codecOf("AVRO", "id INT", {}, "own"), codecOf("AVRO", "id INT", { schemaId })]) {
      expect(write([7])).toEqual(framed(schemaId, hex("0e02")));
      expect(() => write([null])).toThrow(/requires the field id/);
    }
    const sink = layoutOf("sink", "id STRING", formatOf("AVRO", { schemaId }));
    await expect(registerSchemas(registry, sink, true)).rejects.toThrow(/has BIGINT, but the declared type is STRING/);

    const properties = { price: { type: "number", minimum: 0 }, tags: { type: "array", items: { type: "string" } } };
    const id = register("strict-value", "JSON", { type: "object", properties, additionalProperties: false });
    const { write } = codecOf("JSON_SR", "price DOUBLE, tags ARRAY<STRING>", { schemaId: id });
    expect(write([1.5, ["a"]])).toEqual(framed(id, Buffer.from('{"price":1.5,"tags":["a"]}')));
    expect(() => write([-1, null])).toThrow(ValueError);
  });

  test("Protobuf without a nullable representation reads NULL as the default value", () => {
    const { read, write } = codecOf("PROTOBUF_NOSR", "a INT, b STRING, c STRUCT<d INT>, e ARRAY<INT>");
    expect(read(write([null, null, null, null]))).toEqual([0, "", null, []]);
    expect(() => write([1, "", null, [null]])).toThrow(ValueError);
  });
});

describe("undeclared topics", () => {
  const bytesOf = (data: string | Uint8Array | null) => (data === null ? null : Buffer.from(data));
  const avro = codecOf("AVRO", "id INT").write([7]);

  test.each<[string | Uint8Array | null, (string | Uint8Array | null)[], string]>([
    [
      "k",
      ['{"id":1,"at":{"x":1}}', '{"Id":2.0,"at":{"y":[true]}}', "bad", null],
      "JSON: ROWKEY STRING, ID DOUBLE, AT STRUCT<X BIGINT, Y ARRAY<BOOLEAN>>",
    ],
    [
      null,
      ['{"a":1,"b":null,"c":{},"d":9007199254740993}', '{"a":"x","d":0.5}'],
      "JSON: A STRING, B STRING, C MAP<STRING, STRING>, D STRING",
    ],
    [
      null,
      ['{"a":12345678901234567.89,"b":1.000000000000000001,"c":1e400,"d":1e-400,"e":[3.3333333333333333]}'],
      "JSON: A STRING, B STRING, C STRING, D STRING, E ARRAY<STRING>",
    ],
    [
      null,
      [
        '{"a":0.10000000000000001,"b":0.30000000000000004,"c":1.500000000000000000,"d":1.0E300,"e":-0.0,"f":4.9E-324}',
        '{"a":1.0000076293945312,"b":1.0000076293945313}',
      ],
      "JSON: A DOUBLE, B DOUBLE, C DOUBLE, D DOUBLE, E DOUBLE, F DOUBLE",
    ],
    [hex("00000001"), ['{"id":1,"ID":2,"RowKey":3}'], "JSON: ROWKEY INTEGER, id BIGINT, ID BIGINT, rowkey BIGINT"],
    [hex("0000018c00000000"), ["[1]", "[]"], "JSON: ROWKEY BIGINT, ROWVAL ARRAY<BIGINT>"],
    [hex("ff"), ["12", "a line"], "KAFKA: ROWKEY BYTES, ROWVAL STRING"],
    [avro, [avro], "AVRO: ROWKEY STRUCT<ID INTEGER>, ID INTEGER"],
    [null, [Buffer.concat([avro, hex("0000")])], "KAFKA: ROWVAL BYTES"],
    [null, [], "KAFKA: ROWKEY STRING, ROWVAL STRING"],
  ])("XF15: case %#", async (key, values, expected) => {
    const records = values.map((value) => ({ key: bytesOf(key), value: bytesOf(value) }));
    const { valueFormat, columns } = await inferLayout("undeclared", records, registry);
    expect(`${valueFormat.name}: ${textOf(columns)}`).toBe(expected);
  });

  test("XF16: PRINT narrows its guess", () => {
    const printer = new RecordPrinter(registry);
    const print = (key: Uint8Array | null, value: string | Uint8Array) =>
      printer.lines({ key, value: bytesOf(value), headers: [], timestampMs: 1, partition: 2 });
    expect([...print(hex("6162 0000018c00000000"), '{"a":1.0}'), ...print(null, "text"), ...print(null, avro)]).toEqual(
      [
        "Key format: HOPPING(KAFKA_STRING) or TUMBLING(KAFKA_STRING)",
        "Value format: JSON or KAFKA_STRING",
        'rowtime: 1970/01/01 00:00:00.001 Z, key: [ab@1700807049216/-], value: {"a":1.0}, partition: 2',
        "Value format: KAFKA_STRING",
        "rowtime: 1970/01/01 00:00:00.001 Z, key: <null>, value: text, partition: 2",
        "Value format: MIXED",
        'rowtime: 1970/01/01 00:00:00.001 Z, key: <null>, value: {"ID":7}, partition: 2',
      ],
    );
  });
});

test("XF20 a definition from before type headers were read keeps its results", () => {
  const headers = [{ key: "__vitrine.value.types", value: Buffer.from("made=MicroTimestamp") }];
  const read = (more: { readsTypeHeader?: true }) =>
    createCodec({
      format: { name: "JSON", isWrapped: true, ...more },
      columns: [{ name: "MADE", type: { kind: "TIMESTAMP" } }],
      topic: "t",
      isKey: false,
      registry: null,
    }).decode(Buffer.from('{"made":5000}'), headers);
  expect([read({}), read({ readsTypeHeader: true })]).toEqual([[5_000], [5]]);
});
