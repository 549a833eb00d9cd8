import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { puts, RETENTION_MS, TestLog, valuesOf } from "../../../test/log/compacted-log.ts";
import { horizonOf, jsonFormat, keyedBatch, type TestRecord } from "../../../test/log/keyed-batches.ts";
import { KeyOffsets } from "./key-offsets.ts";

test("L50 the newest value of each key is retained at its original offset", () => {
  const test = new TestLog([puts(0, ["a", "1"], ["b", "1"]), puts(2, ["a", "2"]), puts(3, ["c", "1"], ["a", "3"])]);
  const before = new Map(test.batches().map(({ meta }) => [meta.baseOffset as number, meta.lastOffset as number]));
  test.clean();
  expect(test.shown()).toEqual(["b=1@1", "c=1@3", "a=3@4"]);
  for (const { meta } of test.batches()) expect(before.get(meta.baseOffset)).toBe(meta.lastOffset);
  expect([test.log.cleanedTo, test.log.cleanings]).toEqual([5, 1]);
});

test("L51 records at or above the end offset are unchanged and supersede nothing", () => {
  const test = new TestLog([puts(0, ["a", "1"]), puts(1, ["a", "2"]), puts(2, ["a", "3"])]);
  test.clean({ upTo: Offset(2) });
  expect(test.shown()).toEqual(["a=2@1", "a=3@2"]);
});

test("L52 a batch that loses no record is byte-identical, and an unchanged range is not rewritten", () => {
  const test = new TestLog([puts(0, ["a", "1"], ["b", "1"]), puts(2, ["c", "1"])]);
  const before = test.batches();
  expect(test.clean().batches).toBe(null);
  expect(test.batches()).toEqual(before);
  expect([test.log.cleanedTo, test.log.cleanings]).toEqual([3, 0]);
});

test("L53 a tombstone is retained for delete.retention.ms after its first compaction, and its key stays deleted", () => {
  const test = new TestLog([puts(0, ["a", "1"]), puts(1, ["a", null]), puts(2, ["b", "1"])]);
  test.clean({ nowMs: 1000 });
  expect(test.shown()).toEqual(["a=null@1", "b=1@2"]);
  expect(test.batches().map(horizonOf)).toEqual([1000 + RETENTION_MS, null]);
  test.clean({ nowMs: 1000 + RETENTION_MS - 1 });
  expect(test.shown()).toEqual(["a=null@1", "b=1@2"]);
  test.clean({ nowMs: 1000 + RETENTION_MS });
  expect(test.shown()).toEqual(["b=1@2"]);
});

test("L54 a producer's last batch is retained, even if empty, to preserve its sequence number", () => {
  const test = new TestLog([
    { ...puts(0, ["a", "1"], ["a", "2"]), producerId: 7, baseSequence: 0 },
    { ...puts(2, ["a", "3"]), producerId: 7, baseSequence: 2 },
    puts(3, ["a", "4"]),
  ]);
  test.clean();
  expect(test.shown()).toEqual(["a=4@3"]);
  const [empty] = test.batches();
  expect(empty!.meta).toMatchObject({ baseOffset: 2, lastOffset: 2, recordCount: 0, producerId: 7, baseSequence: 2 });
  test.log.producers.expire(0, 1);
  test.log.producers.expire(1, 1);
  test.clean();
  expect(test.batches().map(({ meta }) => meta.baseOffset)).toEqual([3]);
});

test("L55 the last batch below the high watermark is retained, even if empty, to preserve the log end (KAFKA-17076)", () => {
  const test = new TestLog([puts(0, ["a", "1"]), puts(1, [null, "without a key"])]);
  test.clean();
  expect(test.batches().map(({ meta }) => [meta.baseOffset, meta.recordCount])).toEqual([
    [0, 1],
    [1, 0],
  ]);
});

test("L55 the first batch of a leader epoch is retained, even if empty, to preserve the epoch's start", () => {
  const test = new TestLog(
    [1, 1, 2, 2, 4, 4].map((epoch, offset) => ({ ...puts(offset, ["a", String(offset)]), epoch })),
  );
  for (const run of ["first run", "second run"]) {
    test.clean();
    const batches = test.batches().map(({ meta }) => `${meta.recordCount}@${meta.baseOffset} in ${meta.leaderEpoch}`);
    expect(batches, run).toEqual(["0@2 in 2", "0@4 in 4", "1@5 in 4"]);
  }
});

test("L56 records without a key are removed, and markers are retained", () => {
  const test = new TestLog([
    puts(0, [null, "1"], ["a", "1"]),
    { baseOffset: 2, records: [{ key: null, value: null }], isControl: true },
    puts(3, ["b", "1"]),
  ]);
  expect(test.clean().counts).toMatchObject({ recordsRead: 3, recordsKept: 2, recordsWithoutKey: 1 });
  expect(test.batches().map(({ meta }) => meta.baseOffset)).toEqual([0, 2, 3]);
});

test("L57 a full key map ends the run after at least one batch, and the next run continues", () => {
  const test = new TestLog([
    puts(0, ["a", "1"], ["b", "1"]),
    puts(2, ["c", "1"]),
    puts(3, ["a", "2"]),
    puts(4, ["c", "2"]),
  ]);
  expect(test.clean({ keysMax: 1 }).end).toBe(2);
  expect(test.clean({ keysMax: 2 }).end).toBe(4);
  expect(test.shown()).toEqual(["b=1@1", "c=1@2", "a=2@3", "c=2@4"]);
  expect(test.clean({ keysMax: 2 }).end).toBe(5);
  expect(test.shown()).toEqual(["b=1@1", "a=2@3", "c=2@4"]);
});

test("L58 records truncated or deleted during a compaction do not reappear", () => {
  const test = new TestLog([puts(0, ["a", "1"], ["a", "2"]), puts(2, ["b", "1"])]);
  const batches = test.batches();
  test.log.setLogStartOffset(Offset(2));
  test.log.replace(Offset(0), Offset(2), batches.slice(0, 1));
  test.commit();
  expect(test.shown()).toEqual(["b=1@2"]);
  expect(test.log.rewrites).toBe(0);
  test.clean();
  test.log.truncateTo(Offset(2), { unclean: true });
  expect([test.log.rewrites, test.log.cleanedTo]).toEqual([1, 2]);
});

test("L59 the log's max timestamp reflects only the remaining records", () => {
  const test = new TestLog([
    { ...puts(0, ["a", "1"]), timestampMs: 9000 },
    { ...puts(1, ["a", "2"]), timestampMs: 5000 },
  ]);
  expect(test.log.maxTimestampMs).toBe(9000);
  test.clean();
  expect(test.log.maxTimestampMs).toBe(5000);
});

test("L50 repeated and interrupted compaction of any history preserves the newest values", async () => {
  const key = fc.constantFrom("a", "b", "c", "d");
  const value = fc.option(fc.constantFrom("1", "2", "3"), { freq: 4 });
  const batch = fc.record({
    records: fc.array(fc.record({ key: fc.option(key, { freq: 20 }), value }), { minLength: 1, maxLength: 4 }),
    producerId: fc.option(fc.nat(2), { nil: undefined }),
  });
  const cleaning = fc.record({
    keysMax: fc.integer({ min: 1, max: 6 }),
    pieces: fc.nat(3),
    share: fc.double({ min: 0, max: 1, noNaN: true }),
    laterMs: fc.nat(2 * RETENTION_MS),
  });
  await fc.assert(
    fc.property(fc.array(batch, { maxLength: 12 }), fc.array(cleaning, { maxLength: 6 }), (batches, cleanings) => {
      const test = new TestLog();
      const sequences = new Map<number, number>();
      for (const { records, producerId } of batches) {
        const baseOffset = test.log.logEndOffset;
        const sequence = sequences.get(producerId ?? -1) ?? 0;
        const producer = producerId === undefined ? {} : { producerId, baseSequence: sequence };
        test.log.append(keyedBatch({ baseOffset, records, ...producer }));
        sequences.set(producerId ?? -1, sequence + records.length);
      }
      test.commit();
      const original = test.records();
      const originalAt = new Map(original.map((record) => [record.offset, record]));
      const spans = new Map(test.batches().map(({ meta }) => [meta.baseOffset, meta.lastOffset]));
      const firstCleaned = new Map<number, number>();
      let nowMs = 1000;
      for (const { keysMax, pieces, share, laterMs } of cleanings) {
        nowMs += laterMs;
        const dirtyFrom = test.log.cleanedTo;
        const ends = test.batches().flatMap(({ meta }) => (meta.lastOffset >= dirtyFrom ? [meta.lastOffset + 1] : []));
        if (ends.length === 0) break;
        const upTo = Offset(ends[Math.min(ends.length - 1, Math.floor(share * ends.length))]!);
        const { end } = test.clean({ keysMax, upTo, nowMs }, pieces + 1);
        const isDone = test.log.cleanedTo === end;
        const after = test.records();
        for (const record of after) expect(record).toEqual(originalAt.get(record.offset));
        for (const { meta } of test.batches()) expect(meta.lastOffset).toBe(spans.get(meta.baseOffset));
        // Records at or above the end offset are unchanged.
        const rest = (records: readonly TestRecord[]) => records.filter(({ offset }) => offset >= end);
        expect(rest(after)).toEqual(rest(original));
        const newestBelow = newest(original.filter(({ offset }) => offset < end));
        if (isDone) {
          const offsets = after.filter(({ offset }) => offset < end).map(({ offset }) => offset);
          for (const offset of offsets) expect([...newestBelow.values()].map((it) => it.offset)).toContain(offset);
        }
        for (const { offset, value: last } of newestBelow.values()) {
          const isThere = after.some((record) => record.offset === offset);
          if (!firstCleaned.has(offset)) firstCleaned.set(offset, nowMs);
          const mayBeGone = last === null && nowMs >= firstCleaned.get(offset)! + RETENTION_MS;
          if (!mayBeGone) expect(isThere, `record ${offset} is there`).toBe(true);
        }
        expect(valuesOf(after)).toEqual(valuesOf(original));
        for (const entry of test.log.producers.entries) {
          const last = entry.batches.at(-1)!;
          expect(test.batches().some(({ meta }) => meta.lastOffset === last.lastOffset)).toBe(true);
        }
        expect(test.batches().at(-1)!.meta.lastOffset + 1).toBe(test.log.logEndOffset);
      }
    }),
    { numRuns: 300 },
  );
});

/** The newest record of each key. */
function newest(records: readonly TestRecord[]): Map<string, TestRecord> {
  return new Map(records.flatMap((record) => (record.key === null ? [] : [[record.key, record] as const])));
}

test("the key map agrees with a Map, including after it grows", () => {
  const keys = new KeyOffsets(1e6);
  const model = new Map<number, number>();
  const digestOf = (n: number) => jsonFormat.digest(new TextEncoder().encode(String(n)));
  for (let i = 0; i < 5000; i++) {
    const key = (i * 7919) % 3001;
    const offset = i * 4_000_000_007;
    keys.set(digestOf(key), offset);
    model.set(key, offset);
  }
  expect(keys.size).toBe(model.size);
  for (const [key, offset] of model) expect(keys.get(digestOf(key))).toBe(offset);
  expect(keys.get(digestOf(4000))).toBe(-1);
});
