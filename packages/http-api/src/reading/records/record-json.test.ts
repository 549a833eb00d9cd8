import { isUtf8 } from "node:buffer";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import { JsonBytes } from "./json-bytes.ts";
import { readRecord, wireLines, wireRecord } from "./record-json.ts";

const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 12 }),
  fc
    .string({ unit: fc.constantFrom(...Array.from('ab "\\\n\u0001é𝄞7{}')), maxLength: 12 })
    .map((text) => Buffer.from(text)),
);
const record = fc.record({
  offset: fc.maxSafeNat(),
  timestampMs: fc.oneof(fc.constant(-1), fc.maxSafeNat()),
  key: fc.option(bytes),
  value: fc.option(bytes),
  headers: fc.constant([]),
  leaderEpoch: fc.nat(),
});

/** Decodes a key from its text or base64 field. */
function keyOf(key: string | null | undefined, base64: string | undefined): Uint8Array | null {
  if (base64 !== undefined) return new Uint8Array(Buffer.from(base64, "base64"));
  return key === null || key === undefined ? null : new Uint8Array(Buffer.from(key));
}

test("a record with arbitrary bytes round-trips through JSON", async () => {
  await fc.assert(
    fc.property(record, fc.nat(9_999), (given, partition) => {
      const short = JSON.parse(wireRecord(given, { format: "base64", partition })) as Record<string, never>;
      expect(short).toMatchObject({ p: partition, o: given.offset, ts: given.timestampMs });
      expect(keyOf(short["k"], short["k_b64"])).toEqual(given.key && new Uint8Array(given.key));
      expect("k_b64" in short).toBe(given.key !== null && !isUtf8(given.key));
      const long = JSON.parse(readRecord(given, partition, "base64")) as Record<string, never>;
      expect(long).toMatchObject({ partition, offset: given.offset, timestamp: given.timestampMs, headers: [] });
      expect(keyOf(long["key"], long["key_b64"])).toEqual(given.key && new Uint8Array(given.key));
      for (const value of [short["v"], long["value"]])
        expect(value).toBe(given.value && Buffer.from(given.value).toString("base64"));
    }),
    { numRuns: 2_000 },
  );
});

test("each record is one line, identical to its individual encoding", async () => {
  await fc.assert(
    fc.property(fc.array(record, { maxLength: 8 }), (records) => {
      const lines = records.map((one) => `${wireRecord(one, { format: "auto" })}\n`);
      expect(wireLines(records, { format: "auto" }).toString()).toBe(lines.join(""));
      for (const line of lines) expect(line.indexOf("\n")).toBe(line.length - 1);
    }),
  );
});

test("integers are formatted as in JSON", async () => {
  const edges = [
    0,
    9,
    10,
    99,
    100,
    999_999_999,
    1_000_000_000,
    1_000_000_001,
    1_798_064_535_115,
    Number.MAX_SAFE_INTEGER,
  ];
  const written = (value: number) => {
    const to = new JsonBytes(1);
    to.integer(value);
    return to.toString();
  };
  for (const value of edges)
    for (const signed of [value, 0 - value]) expect(written(signed)).toBe(JSON.stringify(signed));
  await fc.assert(
    fc.property(fc.maxSafeInteger(), (value) => {
      expect(written(value)).toBe(JSON.stringify(value));
    }),
  );
});

const SCHEMA = { id: 7, type: "AVRO", subject: "s", version: 1, name: "S" } as const;

test.each([
  [
    { decodedKey: { fault: "why" }, schemaError: "how" },
    { key_schema_fault: "why", schema_fault: "how" },
  ],
  [
    { decodedKey: { json: "2", schema: SCHEMA }, schema: SCHEMA },
    { key_json: 2, key_schema: SCHEMA, schema: SCHEMA },
  ],
  [{ decodedKey: { json: "2", window: { start: 3 } } }, { key_json: 2, key_window: { start: 3 } }],
  [{ value: Buffer.from("1\n") }, { text: "1\n" }],
])("decoding results and inexact JSON have fields of their own (%#)", (given, fields) => {
  const plain = { partition: 4, offset: 0, timestamp: 9, key: null, headers: [], value: 1, encoding: "json" };
  expect(JSON.parse(readRecord({ ...logRecord(), ...given }, 4, "auto"))).toEqual({ ...plain, ...fields });
});
