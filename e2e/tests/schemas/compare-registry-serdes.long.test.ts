/** The registry serdes of `vitrine/streams` against Confluent's Python serializers, in both directions. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Serde, serdes, StreamsError } from "@vitrine/streams";
import { expect, onTestFinished, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const RANDOM_SCHEMAS = 60;

const recordOf = (...fields: object[]) => JSON.stringify({ type: "record", name: "shop.Order", fields });
const AVRO = recordOf(
  { name: "id", type: "long" },
  { name: "price", type: { type: "bytes", logicalType: "decimal", precision: 25, scale: 2 } },
  { name: "blob", type: ["null", "string", "bytes"] },
  { name: "at", type: { type: "long", logicalType: "timestamp-micros" } },
  { name: "n", type: "int" },
);
const READER = recordOf(
  { name: "count", aliases: ["n"], type: ["null", "long"] },
  { name: "id", type: "long" },
  { name: "added", type: { type: "array", items: "string" }, default: ["a"] },
);
const PROTOS = {
  "money.proto": 'syntax = "proto3"; package common; message Money { sint64 cents = 1; }',
  "order.proto": `syntax = "proto3"; package shop; import "money.proto"; import "google/protobuf/timestamp.proto";
    message First {}
    message Order {
      enum Kind { NONE = 0; SALE = 1; }
      message Line {
        uint64 id = 1; bytes blob = 2; common.Money price = 3; google.protobuf.Timestamp at = 4; Kind kind = 5;
        repeated float ratios = 6; string note = 7;
      }
    }`,
};
const JSON_SCHEMA = JSON.stringify({ title: "Order", type: "object", properties: { id: { type: "integer" } } });

/** What the script writes to these topics, and to those with the suffix `-header`. */
const VALUES = new Map<string, object>([
  [
    "avro",
    { id: 2n ** 63n - 1n, price: "-12345678901234567890.10", blob: Buffer.of(0, 255), at: 1709294400123456, n: 7 },
  ],
  ["avro-resolved", { count: 7, id: 2n ** 63n - 1n, added: ["a"] }],
  [
    "protobuf",
    {
      id: 2n ** 64n - 1n,
      blob: Buffer.of(0, 255),
      price: { cents: -5 },
      at: "2024-03-01T12:00:00.123456Z",
      kind: "SALE",
      ratios: [0.5, Infinity],
      note: "",
    },
  ],
  ["json", { id: 2n ** 53n + 1n, name: "é", ratio: 0.1 }],
]);

interface Written {
  readonly topic: string;
  readonly hex: string;
  readonly headers: readonly (readonly [key: string, hex: string])[];
}

/** For each kind of topic: a serde with its own schema, one without, and one that uses the latest version. */
function serdesFor(url: string): ReadonlyMap<string, readonly Serde<object>[]> {
  const base = { url, timeoutMs: 60_000 };
  const latest = { ...base, useLatestVersion: true };
  const references = [{ name: "money.proto", schema: PROTOS["money.proto"] }];
  const proto = { ...base, schema: PROTOS["order.proto"], references, message: "shop.Order.Line" };
  return new Map<string, Serde<object>[]>([
    [
      "avro",
      [serdes.avro({ ...base, schema: AVRO, autoRegisterSchemas: false }), serdes.avro(base), serdes.avro(latest)],
    ],
    ["avro-resolved", [serdes.avro({ ...base, schema: READER, subjectNameStrategy: "RecordNameStrategy" })]],
    ["avro-random", [serdes.avro(base)]],
    ["protobuf", [serdes.protobuf(proto), serdes.protobuf(base), serdes.protobuf(latest)]],
    ["json", [serdes.jsonSchema({ ...base, schema: JSON_SCHEMA }), serdes.jsonSchema(base), serdes.jsonSchema(latest)]],
  ]);
}

describeWith(findPython(), "serdes", ({ program }) => {
  test("each side reads the values that the other writes", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const url = cluster.ready.schema_registry;
    const script = join(ROOT, "e2e/references/comparisons/registry-serdes/serializers.py");
    const python = spawn(program, ["-B", script], { stdio: ["pipe", "pipe", "inherit"] });
    onTestFinished(() => void python.kill());
    const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
    const exchange = async (input: unknown): Promise<unknown> => {
      python.stdin.write(`${JSON.stringify(input)}\n`);
      return JSON.parse((await lines.next()).value as string);
    };

    const seed = process.env["VITRINE_TEST_SEED"] ?? 1;
    const schemas = { avro: AVRO, reader: READER, protos: PROTOS, json: JSON_SCHEMA };
    const records = (await exchange({ url, seed, randomSchemas: RANDOM_SCHEMAS, ...schemas })) as Written[];
    expect(records.length).toBeGreaterThan(RANDOM_SCHEMAS);
    const byKind = serdesFor(url);
    const copies = records.map(({ topic, hex, headers: pairs }) => {
      const kind = topic.replace(/-(?:header|\d+)$/, "");
      const headers = pairs.map(([key, value]) => ({ key, value: Buffer.from(value, "hex") }));
      return byKind.get(kind)!.map((serde) => {
        const context = { topic, isKey: false, headers: [] };
        const value = serde.deserialize(Buffer.from(hex, "hex"), { ...context, headers });
        if (kind !== "avro-random") expect(value, topic).toStrictEqual(VALUES.get(kind));
        const copy = serde.serialize(value, context)!;
        expect(serde.deserialize(copy, context), topic).toEqual(value);
        return Buffer.from(copy).toString("hex");
      });
    });
    expect(await exchange(copies)).toEqual([]);
  });
});

test("a serde uses a secured registry, and a wrong password cannot be skipped", async () => {
  await using cluster = await startCluster({ secure: true, args: ["--brokers", "1"] });
  const { username, password, ca_file: caFile } = cluster.security;
  const options = { url: cluster.ready.schema_registry, tls: { ca: readFileSync(caFile) }, timeoutMs: 60_000 };
  const context = { topic: "orders", isKey: false, headers: [] };
  const writer = serdes.avro({ ...options, basicAuth: { username, password }, schema: AVRO });
  const bytes = writer.serialize(VALUES.get("avro")!, context)!;
  const read = (given: string) =>
    serdes.avro({ ...options, basicAuth: { username, password: given } }).deserialize(bytes, context);
  expect(read(password)).toEqual(VALUES.get("avro"));
  expect(() => read("wrong")).toThrow(StreamsError);
});
