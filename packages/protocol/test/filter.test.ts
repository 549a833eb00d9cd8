import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  buildBatch,
  COMPRESSIONS,
  readBatchMetadata,
  readRecords,
  recordFormat,
  type RecordToWrite,
  type StoredRecord,
  verifyBatchCrc,
} from "../src/index.ts";

/** Converts byte views to plain arrays for comparison. */
const plain = (records: readonly StoredRecord[]) =>
  records.map(({ key, value, headers, ...rest }) => ({
    ...rest,
    key: key && [...key],
    value: value && [...value],
    headers: headers.map((header) => [header.key, header.value && [...header.value]]),
  }));
const bytes = (text: string) => new TextEncoder().encode(text);
const record = fc.record({
  key: fc.option(fc.uint8Array({ maxLength: 200 })),
  value: fc.option(fc.uint8Array({ maxLength: 200 })),
  headers: fc.array(fc.record({ key: fc.string(), value: fc.option(fc.uint8Array({ maxLength: 9 })) }), {
    maxLength: 2,
  }),
  timestampMs: fc.integer({ min: 0, max: 2 ** 41 }),
});

test.each(COMPRESSIONS)(
  "retained records keep their offsets, timestamps, keys, values, headers and sequence (%s)",
  async (compression) => {
    await fc.assert(
      fc.property(
        fc.array(record, { minLength: 1, maxLength: 8 }),
        fc.iterator(fc.boolean(), { minLength: 8 }),
        fc.option(fc.integer({ min: 0, max: 2 ** 42 })),
        (records, choices, deleteHorizonMs) => {
          const producer = { producerId: 9, producerEpoch: 1, baseSequence: 77 };
          const batch = buildBatch(records, { baseOffset: 1000, leaderEpoch: 3, compression, ...producer });
          const before = readRecords(batch);
          const indexes = before.flatMap((_, index) => (choices.next().value || index === 0 ? [index] : []));
          const opened = recordFormat.open(batch);
          expect(opened.records.map(({ offset, key, hasValue }) => [offset, key && [...key], hasValue])).toEqual(
            before.map(({ offset, key, value }) => [offset, key && [...key], value !== null]),
          );
          const after = opened.keep(indexes, deleteHorizonMs);
          expect(plain(readRecords(after))).toEqual(plain(indexes.map((index) => before[index]!)));
          expect(verifyBatchCrc(after)).toBe(true);
          const meta = recordFormat.meta(after);
          expect(meta).toMatchObject({ ...producer, baseOffset: 1000, leaderEpoch: 3, recordCount: indexes.length });
          expect(meta.lastOffset).toBe(recordFormat.meta(batch).lastOffset);
          expect(meta.maxTimestampMs).toBe(Math.max(...indexes.map((index) => records[index]!.timestampMs)));
          expect(meta.attributes & 7).toBe(COMPRESSIONS.indexOf(compression));
          // KIP-534: the attribute bit is set, and the base timestamp is the horizon.
          expect((meta.attributes & 0x40) !== 0).toBe(deleteHorizonMs !== null);
          if (deleteHorizonMs !== null) expect(meta.baseTimestampMs).toBe(deleteHorizonMs);
          const again = recordFormat.open(after).keep([0], null);
          expect(plain(readRecords(again))).toEqual(plain([before[indexes[0]!]!]));
          expect(recordFormat.meta(again).attributes).toBe(meta.attributes);
        },
      ),
      { numRuns: 40 },
    );
  },
);

test.each([
  { timestampMs: -1, wantedMs: 2 ** 63, horizonMs: 2 ** 51 },
  { timestampMs: 1_700_000_000_000, wantedMs: 2 ** 53, horizonMs: 2 ** 51 },
  { timestampMs: Number.MAX_SAFE_INTEGER, wantedMs: 1_700_000_000_000, horizonMs: null },
])("L53 the timestamp $timestampMs survives the delete horizon $wantedMs", ({ timestampMs, wantedMs, horizonMs }) => {
  const batch = buildBatch([{ key: new Uint8Array(1), value: null, timestampMs }]);
  const after = recordFormat.open(batch).keep([0], wantedMs);
  expect(readRecords(after)[0]!.timestampMs).toBe(timestampMs);
  const { attributes, baseTimestampMs } = recordFormat.meta(after);
  expect(attributes & 0x40 ? baseTimestampMs : null).toBe(horizonMs);
});

test("an empty batch keeps its offsets, producer and sequence, as in Kafka", () => {
  const records: RecordToWrite[] = [1, 2].map((timestampMs) => ({ key: bytes("k"), value: null, timestampMs }));
  const batch = buildBatch(records, {
    baseOffset: 7,
    compression: "gzip",
    producerId: 9,
    producerEpoch: 1,
    baseSequence: 5,
  });
  const empty = recordFormat.withoutRecords(recordFormat.open(batch).keep([0, 1], 5000));
  expect(empty).toHaveLength(61);
  expect(verifyBatchCrc(empty)).toBe(true);
  expect(readBatchMetadata(empty)).toMatchObject({
    baseOffset: 7,
    lastOffset: 8,
    recordCount: 0,
    producerId: 9,
    producerEpoch: 1,
    baseSequence: 5,
    attributes: 0,
    baseTimestampMs: -1,
    maxTimestampMs: 2,
  });
  expect(readRecords(empty)).toEqual([]);
});

test("malformed records are rejected", () => {
  const batch = buildBatch([{ key: bytes("k"), value: bytes("v"), timestampMs: 1 }]);
  batch[61] = 0x7e;
  expect(() => recordFormat.open(batch)).toThrow(/malformed record/);
});
