import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { numbers } from "../../../test/log/offsets.ts";
import { nextSequence, ProducerState } from "./producer-state.ts";

const PID = 7;
const LAST_SEQUENCE = 2 ** 31 - 1;
const meta = (
  baseOffset: number,
  baseSequence: number,
  options: { records?: number; producerEpoch?: number; isControl?: boolean } = {},
) => testBatch({ baseOffset, baseSequence, producerId: PID, timestampMs: 1000 + baseOffset, ...options }).meta;
const OK = { kind: "ok" };
const OUT_OF_ORDER = { kind: "error", error: "OUT_OF_ORDER_SEQUENCE_NUMBER" };
const FENCED = { kind: "error", error: "INVALID_PRODUCER_EPOCH" };

/** Producer 7 wrote `count` batches of one record: sequence n at offset n. */
function written(count: number, highWatermark = 0): ProducerState {
  const producers = new ProducerState();
  for (let n = 0; n < count; n++) producers.append(meta(n, n), Offset(highWatermark));
  return producers;
}

describe("producer state", () => {
  test.each([
    ["the next sequence", meta(3, 3), OK],
    ["a gap", meta(3, 4), OUT_OF_ORDER],
    ["a sequence range that partly overlaps a known batch", meta(3, 2, { records: 2 }), OUT_OF_ORDER],
    ["an older epoch", meta(3, 3, { producerEpoch: -1 }), FENCED],
    ["a newer epoch from 0", meta(3, 0, { producerEpoch: 1 }), OK],
    ["a newer epoch that does not begin at 0", meta(3, 3, { producerEpoch: 1 }), OUT_OF_ORDER],
  ])("L30 %s", (_, batch, expected) => {
    expect(written(3).check(batch)).toEqual(expected);
  });

  test("L31 a resent batch is a duplicate and gets its original offsets", () => {
    const producers = written(3);
    expect(producers.check(meta(99, 1))).toEqual({
      kind: "duplicate",
      baseOffset: 1,
      lastOffset: 1,
      timestampMs: 1001,
    });
  });

  test("L31 duplicates are detected only among the newest five batches", () => {
    const producers = written(7);
    expect(producers.check(meta(99, 2))).toMatchObject({ kind: "duplicate", baseOffset: 2 });
    expect(producers.check(meta(99, 1))).toEqual(OUT_OF_ORDER);
  });

  test("L38 at the limit, the least recently used producer is evicted", () => {
    const producers = new ProducerState();
    const write = (producerId: number, baseOffset: number) =>
      producers.append(testBatch({ baseOffset, baseSequence: 0, producerId }).meta, Offset(0));
    for (const [offset, producerId] of [1, 2, 3, 1, 4].entries()) write(producerId, offset);
    expect(producers.evict(1)).toBe(1);
    expect(producers.entries.map(({ producerId }) => producerId)).toEqual([3, 1, 4]);
    expect(producers.takeChanges().removed).toEqual([2]);
  });

  test("L32 sequence numbers wrap from 2^31-1 to 0, even inside a batch", () => {
    const producers = new ProducerState();
    producers.append(meta(0, LAST_SEQUENCE), Offset(0));
    expect(producers.check(meta(1, 0))).toEqual(OK);
    const crossing = new ProducerState();
    crossing.append(meta(0, LAST_SEQUENCE - 1, { records: 4 }), Offset(0));
    expect(crossing.check(meta(4, 2))).toEqual(OK);
    expect(crossing.check(meta(9, LAST_SEQUENCE - 1, { records: 4 }))).toMatchObject({
      kind: "duplicate",
      lastOffset: 3,
    });
    expect(nextSequence(LAST_SEQUENCE)).toBe(0);
  });

  test("L33 an unknown producer may start at any sequence, and a batch without a producer id is always accepted", () => {
    expect(new ProducerState().check(meta(0, 41))).toEqual(OK);
    expect(written(3).check(testBatch({ baseOffset: 3 }).meta)).toEqual(OK);
  });

  test("L34 a marker raises the epoch without a sequence, and the next batch begins at 0", () => {
    const producers = written(3);
    producers.append(meta(3, -1, { producerEpoch: 2, isControl: true }), Offset(0));
    expect(producers.check(meta(4, 3))).toEqual(FENCED);
    expect(producers.check(meta(4, 3, { producerEpoch: 2 }))).toEqual(OUT_OF_ORDER);
    expect(producers.check(meta(4, 0, { producerEpoch: 2 }))).toEqual(OK);
  });

  test("L35 a truncation at or above the high watermark restores the earlier state exactly", async () => {
    const kinds = fc.constantFrom("plain", "transactional", "commit", "abort", "new epoch");
    const steps = fc.array(fc.record({ producerId: fc.nat(2), kind: kinds }), { maxLength: 40 });
    await fc.assert(
      fc.property(steps, fc.nat(40), fc.nat(40), (batches, cut, mark) => {
        const cutAt = Math.min(cut, batches.length);
        const highWatermark = Math.min(mark, cutAt);
        const run = (upTo: number) => {
          const producers = new ProducerState();
          const next = new Map<number, { epoch: number; sequence: number }>();
          for (const [baseOffset, { producerId, kind }] of batches.slice(0, upTo).entries()) {
            const at = next.get(producerId) ?? { epoch: 0, sequence: 0 };
            const ends = kind === "commit" || kind === "abort";
            if (ends || kind === "new epoch") Object.assign(at, { epoch: at.epoch + 1, sequence: 0 });
            const by = { baseOffset, producerId, producerEpoch: at.epoch };
            const marker = { commits: kind === "commit", coordinatorEpoch: baseOffset };
            const isTransactional =
              kind === "transactional" || producers.get(producerId)?.transactionFirstOffset != null;
            const made = ends
              ? testBatch({ ...by, marker })
              : testBatch({ ...by, baseSequence: at.sequence++, isTransactional });
            next.set(producerId, at);
            producers.transactions.onHighWatermark(Offset(Math.min(highWatermark, baseOffset)));
            producers.append(made.meta, Offset(Math.min(highWatermark, baseOffset)), ends ? marker : null);
          }
          producers.transactions.onHighWatermark(Offset(highWatermark));
          return producers;
        };
        const truncated = run(batches.length);
        truncated.truncateFromEnd(Offset(cutAt), Offset(highWatermark));
        const visible = (producers: ProducerState) => ({
          entries: producers.entries
            .map((entry) => ({
              ...entry,
              batches: entry.batches.slice(-5),
              markers: entry.markers.slice(-5),
              lastSeenMs: null,
            }))
            .sort((a, b) => a.producerId - b.producerId),
          firstOffset: producers.transactions.firstOffset,
          firstUndecidedOffset: producers.transactions.firstUndecidedOffset,
        });
        expect(visible(truncated)).toEqual(visible(run(cutAt)));
      }),
    );
  });

  test("L35 batches below the high watermark are dropped, except for the newest five", () => {
    expect(written(50, 50).get(PID)!.batches).toHaveLength(5);
    expect(written(50, 0).get(PID)!.batches).toHaveLength(50);
  });

  test("L36 a producer expires by broker time since its last use, regardless of record timestamps", () => {
    const day = 86_400_000;
    const producers = written(1);
    producers.expire(5 * day, day);
    producers.expire(6 * day - 1, day);
    expect(producers.size).toBe(1);
    producers.append(meta(1, 1), Offset(0));
    producers.expire(6 * day, day);
    producers.expire(7 * day - 1, day);
    expect(producers.size).toBe(1);
    producers.expire(7 * day, day);
    expect(producers.size).toBe(0);
  });

  describe("transactions", () => {
    const inTransaction = (baseOffset: number, baseSequence: number, producerEpoch = 0) =>
      testBatch({ baseOffset, baseSequence, producerId: PID, producerEpoch, isTransactional: true }).meta;
    const marker = { producerId: PID, producerEpoch: 1, coordinatorEpoch: 3, transactionVersion: 2 };

    test("L70 a transaction is open from its first batch to its marker, and blocks non-transactional batches", () => {
      const producers = new ProducerState();
      producers.append(inTransaction(4, 0), Offset(0));
      producers.append(inTransaction(5, 1), Offset(0));
      expect(producers.get(PID)).toMatchObject({ transactionFirstOffset: 4, coordinatorEpoch: -1 });
      expect(producers.check(meta(6, 2))).toEqual({ kind: "error", error: "INVALID_TXN_STATE" });
      const ended = producers.append(meta(6, -1, { producerEpoch: 1, isControl: true }), Offset(0), {
        commits: true,
        coordinatorEpoch: 3,
      });
      expect(ended).toBe(4);
      expect(producers.get(PID)).toMatchObject({ transactionFirstOffset: null, coordinatorEpoch: 3 });
      expect(producers.check(meta(7, 0, { producerEpoch: 1 }))).toEqual(OK);
    });

    test("L72 markers of an older coordinator or an earlier transaction are rejected", () => {
      const producers = new ProducerState();
      expect(producers.checkMarker(marker)).toBe("ok");
      producers.append(inTransaction(0, 0, 1), Offset(0));
      expect(producers.checkMarker({ ...marker, producerEpoch: 0 })).toBe("INVALID_PRODUCER_EPOCH");
      expect(producers.checkMarker(marker)).toBe("INVALID_PRODUCER_EPOCH");
      expect(producers.checkMarker({ ...marker, transactionVersion: 1 })).toBe("ok");
      const written = { commits: false, coordinatorEpoch: 3 };
      producers.append(meta(1, -1, { producerEpoch: 2, isControl: true }), Offset(0), written);
      expect(producers.checkMarker({ ...marker, producerEpoch: 2 })).toBe("ok");
      const old = { ...marker, producerEpoch: 3, coordinatorEpoch: 2 };
      expect(producers.checkMarker(old)).toBe("TRANSACTION_COORDINATOR_FENCED");
    });

    test("L36 L38 a producer with an open transaction is not forgotten", () => {
      const producers = new ProducerState();
      producers.append(inTransaction(0, 0), Offset(0));
      producers.append(testBatch({ baseOffset: 1, baseSequence: 0, producerId: 8 }).meta, Offset(0));
      expect(producers.evict(2)).toBe(1);
      producers.expire(0, 10);
      producers.expire(20, 10);
      expect(producers.entries.map(({ producerId }) => producerId)).toEqual([PID]);
    });
  });

  test("L37 changes are reported once, as rows to write and rows to delete", () => {
    let changes = 0;
    const producers = new ProducerState([], () => changes++);
    producers.append(meta(0, 0), Offset(0));
    producers.append(meta(1, 1), Offset(0));
    expect(changes).toBe(2);
    const { changed, removed } = producers.takeChanges();
    expect(changed.map((entry) => entry.batches.length)).toEqual([2]);
    expect(removed).toEqual([]);
    expect(new ProducerState(changed).check(meta(2, 2))).toEqual(OK);
    expect(producers.takeChanges()).toEqual({ changed: [], removed: [] });
    producers.clear();
    expect(producers.takeChanges()).toEqual({ changed: [], removed: [PID] });
  });
});

test("control batches and batches without a sequence number bypass the sequence", () => {
  const producers = written(2);
  expect([meta(2, 9, { isControl: true }), meta(2, -1)].map((batch) => producers.check(batch))).toEqual([OK, OK]);
  producers.append(meta(2, -1), Offset(0));
  expect(producers.check(meta(3, 2))).toEqual(OK);
  producers.append({ ...meta(3, -1, { records: 3 }), isTransactional: true }, Offset(0));
  expect(producers.get(PID)!.batches[2]).toMatchObject({ baseSequence: -1, lastSequence: -1 });
  for (const batch of [meta(6, -1), meta(6, 0, { producerEpoch: 1 })])
    expect(producers.check(batch)).toEqual({ kind: "error", error: "INVALID_TXN_STATE" });
  producers.clear();
  expect([producers.size, producers.transactions.firstOffset]).toEqual([0, Infinity]);
});

test.each([
  [32_766, "INVALID_PRODUCER_EPOCH"],
  [32_767, "ok"],
])("a marker that does not bump the epoch %i is %s (L72)", (producerEpoch, result) => {
  const producers = new ProducerState();
  producers.append({ ...meta(0, 0, { producerEpoch }), isTransactional: true }, Offset(0));
  expect(producers.checkMarker({ producerId: PID, producerEpoch, coordinatorEpoch: 0, transactionVersion: 2 })).toBe(
    result,
  );
});

test.each([
  [20, 10, 5],
  [101, 0, 1],
])("of %i batches with the high watermark at %i, those from %i are kept (L35)", (count, highWatermark, from) => {
  expect(
    written(count, highWatermark)
      .get(PID)!
      .batches.map(({ baseOffset }) => baseOffset),
  ).toEqual(numbers(from, count));
});

test("a truncation or a restart at any offset of a transactional history restores the state there (L35)", () => {
  /** `w` writes, `m` is a marker, and capitals bump the epoch. */
  const history = "mwwMwmmWwM";
  const stateAt = (end: number, highWatermark: number) => {
    const producers = new ProducerState();
    let producerEpoch = 0;
    for (const [offset, step] of history.slice(0, end).split("").entries()) {
      if (step < "a") producerEpoch++;
      const isControl = step.toLowerCase() === "m";
      const batch = { ...meta(offset, offset, { producerEpoch, isControl }), isTransactional: true, producerId: 0 };
      producers.append(batch, Offset(0), isControl ? { commits: true, coordinatorEpoch: offset } : null);
    }
    producers.transactions.onHighWatermark(Offset(highWatermark));
    return producers;
  };
  for (const end of numbers(0, history.length + 1))
    for (const highWatermark of numbers(0, end + 1)) {
      const [expected, truncated] = [stateAt(end, highWatermark), stateAt(history.length, highWatermark)];
      truncated.takeChanges();
      truncated.truncateFromEnd(Offset(end), Offset(highWatermark));
      expect(truncated.takeChanges().changed).toHaveLength(end % history.length === 0 ? 0 : 1);
      for (const { entries, transactions } of [
        truncated,
        new ProducerState(expected.entries, () => {}, { highWatermark }),
      ])
        expect([entries, transactions.firstOffset]).toEqual([expected.entries, expected.transactions.firstOffset]);
    }
});
