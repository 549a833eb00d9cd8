/** SQL's formats against Kafka's and Confluent's serializers, protoc and Python's csv and json, in both directions. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { RetriableError } from "@vitrine/streams";
import { expect, test } from "vitest";
import type { FormatName, KeyWindow, TopicLayout } from "../../../packages/sql/src/catalog/definitions.ts";
import { createCodec } from "../../../packages/sql/src/formats/create-codec.ts";
import { inferLayout } from "../../../packages/sql/src/formats/infer-topic.ts";
import { keySerde, windowedKeySerde } from "../../../packages/sql/src/formats/keys.ts";
import { deleteSubjects, registerSchemas, schemaExists } from "../../../packages/sql/src/formats/registry-access.ts";
import { parseType } from "../../../packages/sql/src/language/parse.ts";
import type { Field, TypeOf } from "../../../packages/sql/src/language/types.ts";
import { parseDecimal } from "../../../packages/sql/src/values/decimal.ts";
import type { Row } from "../../../packages/sql/src/values/value.ts";
import { findPython } from "../../references/clients/python.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { SHORT_LIVED_JVM_FLAGS, streamsJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const DIRECTORY = join(ROOT, "e2e/references/comparisons/sql-formats");
const RANDOM_SCHEMAS = 25;

const fieldsOf = (text: string) => (parseType(`STRUCT<${text}>`) as TypeOf<"STRUCT">).fields;
const hexOf = (bytes: Uint8Array | null) => Buffer.from(bytes!).toString("hex");
const bytesOf = (hex: string) => Buffer.from(hex, "hex");

async function outputOf(program: string, args: readonly string[], input: string): Promise<string> {
  const running = promisify(execFile)(program, args, { maxBuffer: 2 ** 26 });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

const KEYS = [
  ...[0, -1, 2 ** 31 - 1, -(2 ** 31)].map((key) => ["INTEGER", key] as const),
  ...[-1, 2 ** 32, 1 - 2 ** 53, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)].map((key) => ["BIGINT", key] as const),
  ...[0, 0.1, -5e-324, Number.NaN, -Infinity].map((key) => ["DOUBLE", key] as const),
  ...["", " a\0b ", "é€😀\ufffd"].map((key) => ["STRING", key] as const),
];

describeWith(streamsJars(), "Kafka's serializers", ({ classPath }) => {
  test("XF7, XF9: plain and windowed keys have the same bytes", async () => {
    const window = { startMs: 1_709_294_400_000, endMs: 1_709_294_460_000 };
    const input = KEYS.map(([type, key]) => `${type} ${window.startMs} ${window.endMs} ${key}\n`).join("");
    const args = [...SHORT_LIVED_JVM_FLAGS, "-cp", classPath, join(DIRECTORY, "KeyBytes.java")];
    const lines = (await outputOf("java", args, input)).split("\n");
    const context = { topic: "t", isKey: true, headers: [] };
    const windows: KeyWindow[] = [
      { type: "TUMBLING", sizeMs: 60_000, retentionMs: null },
      { type: "SESSION", sizeMs: null, retentionMs: null },
    ];
    for (const [index, [type, key]] of KEYS.entries()) {
      const [plain, ...windowed] = lines[index]!.split(",");
      const layout = { columns: fieldsOf(`k ${type}`), format: { name: "KAFKA", isWrapped: false } } as const;
      const serde = keySerde({ ...layout, window: null }, "t", null);
      expect(hexOf(serde.serialize([key], context))).toBe(plain);
      expect(serde.deserialize(bytesOf(plain!), context)).toEqual([key]);
      for (const [at, hex] of windowed.entries()) {
        const outer = windowedKeySerde({ ...layout, window: windows[at]! }, "t", null);
        expect(hexOf(outer.serialize({ key: [key], window }, context))).toBe(hex);
        expect(outer.deserialize(bytesOf(hex), context)).toEqual({ key: [key], window });
      }
    }
  });
});

const FLAT = "a BOOLEAN, b INT, c BIGINT, d DOUBLE, e DECIMAL(12, 2), f STRING, g BYTES, h DATE, i TIME, j TIMESTAMP";
const NESTED = `${FLAT}, k ARRAY<STRUCT<x INT>>, l MAP<STRING, BIGINT>`;
const TEXT = ' é,"\r\n😀\\';
const ROWS: Row[] = [
  [
    true,
    -(2 ** 31),
    2n ** 63n - 1n,
    1e-7,
    parseDecimal("-2.5"),
    TEXT,
    Buffer.from("ab"),
    -1,
    86_399_999,
    -1,
    [[1]],
    new Map([["k", 2n ** 53n + 1n]]),
  ],
  [
    false,
    0,
    -(2n ** 63n),
    -0,
    parseDecimal("9999999999.99"),
    "#",
    bytesOf("00ff"),
    20_000,
    0,
    1_709_294_400_123,
    [],
    new Map(),
  ],
  [null, null, null, null, null, null, null, null, null, null, [[null]], new Map()],
];

const PROTOBUF_TEXT = [
  String.raw`A: true B: -2147483648 C: 9223372036854775807 D: 1e-07 E { value: "\377\006" precision: 12 scale: 2 }`,
  String.raw`F: " é,\"\r\n😀\\" G: "ab" H { year: 1969 month: 12 day: 31 }`,
  "I { hours: 23 minutes: 59 seconds: 59 nanos: 999000000 } J { seconds: -1 nanos: 999000000 }",
  'K { X: 1 } L { key: "k" value: 9007199254740993 }',
].join(" ");
const START = "True|-2147483648|9223372036854775807";
const END = "[{'X': 1}]|{'k': 9007199254740993}";
/** What the reference sees in the first row. */
const SHOWN = new Map<FormatName, string>([
  ["AVRO", `${START}|1e-07|-2.50|${TEXT}|b'ab'|1969-12-31|23:59:59.999000|1969-12-31 23:59:59.999000+00:00|${END}`],
  ["JSON_SR", `${START}|1e-07|-2.5|${TEXT}|YWI=|-1|86399999|-1|${END}`],
  ["JSON", `${START}|1.0E-7|-2.50|${TEXT}|YWI=|-1|86399999|-1|${END}`],
  ["PROTOBUF", PROTOBUF_TEXT],
  ["PROTOBUF_NOSR", PROTOBUF_TEXT],
  ["DELIMITED", `${START.toLowerCase()}|1.0E-7|-2.50|${TEXT}|YWI=|-1|86399999|-1`],
]);

function layoutOf(topic: string, name: FormatName, columns: readonly Field[]): TopicLayout {
  return {
    topic,
    columns: columns.map((column) => ({ ...column, role: "value" })),
    keyFormat: { name: "NONE", isWrapped: false },
    valueFormat: { name, isWrapped: true, nullableRepresentation: "OPTIONAL" },
    window: null,
    timestamp: null,
  };
}

describeWith(findPython(), "Python", ({ program }) => {
  test("each side reads what the other writes, through a secured registry (XF2, XF6, XF12 to XF15)", async () => {
    await using cluster = await startCluster({ secure: true, args: ["--brokers", "1"] });
    const { username, password, ca_file: caFile } = cluster.security;
    const [url, user] = [cluster.ready.schema_registry, `${username}:${password}`];
    const registry = { url, authorization: () => `Basic ${btoa(user)}`, tls: { ca: readFileSync(caFile, "utf8") } };
    const codecOf = ({ topic, columns, valueFormat: format }: TopicLayout, access = registry) =>
      createCodec({ format, columns, topic, isKey: false, registry: access });

    const cases = [];
    for (const format of SHOWN.keys()) {
      const layout = layoutOf(format, format, fieldsOf(format === "DELIMITED" ? FLAT : NESTED));
      await registerSchemas(registry, layout, true);
      const codec = codecOf(layout);
      cases.push(...ROWS.map((row) => ({ format, codec, row: row.slice(0, layout.columns.length) })));
    }
    const records = cases.map(({ format, codec, row }) => ({ format, hex: hexOf(codec.encode(row)) }));
    const seed = process.env["VITRINE_TEST_SEED"] ?? 1;
    const input = JSON.stringify({ url, user, caFile, records, seed, randomSchemas: RANDOM_SCHEMAS });
    const { copies, topics } = JSON.parse(await outputOf(program, ["-B", join(DIRECTORY, "formats.py")], input)) as {
      copies: { shown: string; hex: string }[];
      topics: string[][];
    };
    for (const [index, { format, codec, row }] of cases.entries()) {
      if (index % ROWS.length === 0) expect.soft(copies[index]!.shown, format).toBe(SHOWN.get(format));
      expect.soft(codec.decode(bytesOf(copies[index]!.hex), []), format).toEqual(row);
    }

    // Whatever is inferred from another producer's schema can be read, and copied to a topic of our own.
    expect(topics).toHaveLength(RANDOM_SCHEMAS);
    for (const [index, values] of topics.entries()) {
      const samples = values.map((hex) => ({ key: null, value: bytesOf(hex) }));
      const layout = await inferLayout(`random-${index}`, samples, registry);
      expect(layout.valueFormat.name, layout.topic).toBe("AVRO");
      const [source, sink] = [codecOf(layout), codecOf({ ...layout, topic: `copy-${index}` })];
      for (const [position, { value }] of samples.entries()) {
        const row = source.decode(value, []);
        expect(row.at(-1)).toBe(position);
        expect(sink.decode(sink.encode(row)!, [])).toEqual(row);
      }
    }

    const changed = layoutOf("AVRO", "AVRO", fieldsOf("a STRING"));
    await expect(registerSchemas(registry, changed, true)).rejects.toThrow(
      /cannot be registered in the subject AVRO-value/,
    );
    const id = bytesOf(records[0]!.hex).readInt32BE(1);
    const existsIn = (subject: string) => schemaExists(registry, { subject, id });
    expect([await existsIn("AVRO-value"), await existsIn("JSON_SR-value")]).toEqual([true, false]);
    await deleteSubjects(registry, changed);
    await deleteSubjects(registry, changed);
    expect(await schemaExists(registry, { subject: "AVRO-value" })).toBe(false);

    await cluster.stop();
    expect(() => codecOf(changed, { ...registry }).decode(bytesOf(records[0]!.hex), [])).toThrow(RetriableError);
    await expect(schemaExists(registry, { id })).rejects.toThrow(/is unavailable/);
  });
});
