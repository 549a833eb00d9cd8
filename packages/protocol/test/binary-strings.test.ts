import * as fc from "fast-check";
import { expect, test } from "vitest";
import { buildBatch, partitionOfBytes, partitionOfKey, readBinaryStringRecords, readRecords } from "../src/index.ts";

const bytes = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.uint8Array({ minLength: 250, maxLength: 300 }));
const record = fc.record({ key: fc.option(bytes), value: fc.option(bytes), timestampMs: fc.nat() });
const latin1 = (data: Uint8Array | null) => data && Buffer.from(data).toString("latin1");
const asStrings = <Row extends Record<"key" | "value", Uint8Array | null>>(row: Row) => ({
  ...row,
  key: latin1(row.key),
  value: latin1(row.value),
});

test("records with binary strings are written and read exactly as records with bytes", async () => {
  await fc.assert(
    fc.property(fc.array(record, { minLength: 1 }), (records) => {
      const batch = buildBatch(records);
      expect(buildBatch(records.map(asStrings))).toEqual(batch);
      expect(readBinaryStringRecords(batch)).toEqual(readRecords(batch).map(asStrings));
    }),
  );
});

test("a key has the same partition as a binary string and as bytes", async () => {
  await fc.assert(
    fc.property(bytes, (key) => {
      expect(partitionOfBytes(latin1(key)!, 1_000_003)).toBe(partitionOfKey(key, 1_000_003));
    }),
  );
});
