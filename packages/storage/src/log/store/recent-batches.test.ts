import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { numbers, range } from "../../../test/log/offsets.ts";
import type { Batch } from "../types.ts";
import { ROW_BYTES } from "./batch-rows.ts";
import { RecentBatches } from "./recent-batches.ts";

test("L42 the tail's reads and memory accounting match an array model", async () => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({ do: fc.constant("push" as const), by: fc.integer({ min: 1, max: 4 }) }) },
    {
      weight: 2,
      arbitrary: fc.record({
        do: fc.constantFrom("evict" as const, "truncate" as const, "below" as const, "evictOld" as const),
        by: fc.nat(400),
      }),
    },
    { weight: 2, arbitrary: fc.record({ do: fc.constant("read" as const), by: fc.nat(400) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 600, size: "max" }), (steps) => {
      const recent = new RecentBatches(Offset(0));
      let model: Batch[] = [];
      const memoryOf = (batches: readonly Batch[]) =>
        batches.reduce((sum, batch) => sum + batch.bytes.byteLength + ROW_BYTES, 0);
      let [start, end] = [0, 0];
      for (const { do: what, by } of steps) {
        if (what === "push") {
          const batch = testBatch({ baseOffset: end, records: by, timestampMs: (end * 7) % 100 });
          recent.push(batch, end);
          model.push(batch);
          end += by;
        } else if (what === "evict") {
          const first = model[0];
          const goes = first !== undefined && first.meta.lastOffset < by;
          expect(recent.evictOne(Offset(by))).toBe(goes ? first.bytes.byteLength : 0);
          if (goes) model = model.slice(1);
          if (goes) start = first.meta.lastOffset + 1;
        } else if (what === "truncate") {
          const at = Offset(start + (by % (end - start + 1)));
          recent.truncateTo(at);
          model = model.filter(({ meta }) => meta.lastOffset < at);
          end = Math.min(end, at);
        } else if (what === "evictOld") {
          recent.evictOld(by, Offset(by + 10), 500);
          let retained = memoryOf(model);
          const stays = model.findIndex(({ meta, bytes }) => {
            retained -= bytes.byteLength + ROW_BYTES;
            return meta.baseOffset >= by || retained < 500;
          });
          if (stays > 0) start = model[stays - 1]!.meta.lastOffset + 1;
          model = model.slice(Math.max(0, stays));
        } else if (what === "below") {
          const at = Offset(start + (by % (end - start + 1)));
          recent.dropBelow(at);
          const gone = model.findLast(({ meta }) => meta.lastOffset < at);
          if (gone) start = gone.meta.lastOffset + 1;
          model = model.filter(({ meta }) => meta.lastOffset >= at);
        } else {
          const from = Offset(start + (by % (end - start + 1)));
          const wanted = model.filter(({ meta }) => meta.lastOffset >= from);
          expect(recent.read({ from, upTo: Offset(end), maxBytes: 1e9 })).toEqual(wanted);
          expect(recent.read({ from, upTo: Offset(end), maxBytes: 1 })).toEqual(wanted.slice(0, 1));
          const newer = model.find(({ meta }) => meta.maxTimestampMs >= by % 100);
          expect(recent.findTimestamp(by % 100, recent.start, Offset(end))).toEqual(newer ?? null);
        }
        expect(recent.start).toBe(start);
        expect(recent.memoryBytes).toBe(memoryOf(model));
      }
      const buffers = new Set<ArrayBufferLike>();
      recent.addBuffersTo(buffers);
      const cached = recent.read({ from: Offset(start), upTo: Offset(end), maxBytes: 1e9 });
      for (const buffer of new Set(cached.map(({ bytes }) => bytes.buffer))) expect(buffers.delete(buffer)).toBe(true);
      const rowBytes = buffers.values().reduce((sum, { byteLength }) => sum + byteLength, 0);
      expect(rowBytes).toBe(recent.capacity * (ROW_BYTES - 8));
    }),
    { numRuns: 25 },
  );
});

test("L43 the tail's capacity depends on the batches retained, not on the batches appended", () => {
  const recent = new RecentBatches(Offset(0));
  const retained = 100;
  for (let baseOffset = 0; baseOffset < 5_000; baseOffset++) {
    recent.push(testBatch({ baseOffset }));
    recent.dropBelow(Offset(Math.max(0, baseOffset + 1 - retained)));
  }
  expect(recent.capacity).toBeLessThan(5 * retained);
});

test("L79 old batches are evicted except for the newest, which are copied out of underused buffers", () => {
  const recent = new RecentBatches(Offset(0));
  const shared = new Uint8Array(1 << 20);
  for (let baseOffset = 0; baseOffset < 40; baseOffset++) {
    const { meta, bytes } = testBatch({ baseOffset });
    const place = shared.subarray(baseOffset * 100, baseOffset * 100 + bytes.length);
    place.set(bytes);
    recent.push({ meta, bytes: place }, baseOffset);
  }
  const large = testBatch({ baseOffset: 40 });
  recent.push(large, 40);
  const held = () => recent.read({ from: recent.start, upTo: Offset(100), maxBytes: 1e9 });
  const locations = () => held().map(({ bytes: { buffer } }) => buffer === shared.buffer);

  recent.evictOld(30, Offset(20), 0);
  expect(held()[0]!.meta.baseOffset).toBe(20);
  expect(locations()).toEqual(Array.from({ length: 21 }, (_, i) => i >= 10 && i < 20));
  recent.evictOld(100, Offset(100), 5 * (large.bytes.byteLength + ROW_BYTES));
  expect(held().map(({ meta }) => meta.baseOffset)).toEqual([36, 37, 38, 39, 40]);
  expect(locations()).toEqual([false, false, false, false, false]);
  expect(held().at(-1)!.bytes.buffer).toBe(large.bytes.buffer);
  expect(Buffer.from(held()[0]!.bytes)).toEqual(Buffer.from(testBatch({ baseOffset: 36 }).bytes));
});

test.each([
  { log: "an idle log", lastAge: 0 },
  { log: "a log with occasional writes", lastAge: 1 },
])("L79 $log releases the rows that it needed while it was busy", ({ lastAge }) => {
  const recent = new RecentBatches(Offset(0));
  const batches = Array.from({ length: 4_150 }, (_, baseOffset) => testBatch({ baseOffset }));
  for (const batch of batches) recent.push(batch, batch === batches.at(-1) ? lastAge : 0);
  const [end, retained] = [Offset(batches.length), 100];
  const retainedBytes = batches.slice(-retained).reduce((sum, { bytes }) => sum + bytes.byteLength + ROW_BYTES, 0);
  recent.evictOld(1, end, retainedBytes);
  expect(recent.capacity).toBe(retained);
  batches.push(testBatch({ baseOffset: end }));
  recent.push(batches.at(-1)!, 2);
  const read = recent.read({ from: recent.start, upTo: Offset(end + 1), maxBytes: Infinity });
  expect(read).toEqual(batches.slice(-retained - 1));
});

/** Each batch has 100 bytes of a buffer of `bufferBytes`, and its offset as its age. */
function pushAll(recent: RecentBatches, from: number, upTo: number, bufferBytes = 100): RecentBatches {
  for (const baseOffset of numbers(from, upTo))
    recent.push({ ...testBatch({ baseOffset }), bytes: new Uint8Array(bufferBytes).subarray(0, 100) }, baseOffset);
  return recent;
}

test.each([
  [1, 16],
  [17, 32],
  [33, 64],
  [2_049, 3_072],
])("%i batches take %i rows", (count, capacity) => {
  expect(pushAll(new RecentBatches(Offset(0)), 0, count).capacity).toBe(capacity);
});

test.each([
  [96, 256, 192],
  [95, 256, 95],
  [32, 255, 192],
  [31, 255, 31],
  [0, 0, 16],
])("the last %i of 256 batches, old below %i, keep %i of their 192 rows", (count, oldBelow, capacity) => {
  const recent = pushAll(new RecentBatches(Offset(0)), 0, 256);
  recent.dropBelow(Offset(256 - count));
  const copiedBytes = recent.evictOld(oldBelow, Offset(0), 0);
  expect([recent.capacity, copiedBytes]).toEqual([capacity, capacity < 192 ? count * ROW_BYTES : 0]);
  expect(recent.read({ ...range(0, 999), maxBytes: 1e9 }).map(({ meta }) => meta.baseOffset)).toEqual(
    numbers(256 - count, 256),
  );
});

test.each([
  [128, 64],
  [32, 64],
  [31, 31],
])("with %i batches, the next chunk has %i rows: the spare one's if it fits", (count, rows) => {
  const recent = pushAll(new RecentBatches(Offset(0)), 0, 256);
  recent.dropBelow(Offset(256 - count));
  expect(pushAll(recent, 256, 257).capacity).toBe(128 + rows);
});

test("an old batch that fills less than a quarter of its buffer is copied once, also at a reused offset (L79)", () => {
  const recent = pushAll(pushAll(new RecentBatches(Offset(0)), 0, 1, 400), 1, 40, 401);
  const copied = (oldBelow: number) => recent.evictOld(oldBelow, Offset(0), 0) / 100;
  expect([20, 20, 40].map(copied)).toEqual([19, 0, 20]);
  recent.truncateTo(Offset(38));
  pushAll(recent, 38, 40, 401);
  expect(copied(40)).toBe(2);
  recent.restart(Offset(0));
  pushAll(recent, 0, 9, 401);
  expect([recent.evictOld(3, Offset(9), 0), recent.start]).toEqual([0, 3]);
  expect([recent.evictOld(9, Offset(9), 2 * (100 + ROW_BYTES)), recent.start]).toEqual([200, 7]);
});
