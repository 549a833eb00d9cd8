import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { puts, RETENTION_MS, TestLog, valuesOf } from "../../../test/log/compacted-log.ts";
import { horizonOf, type KeyedBatch, keyedBatch, recordsOf, type TestRecord } from "../../../test/log/keyed-batches.ts";
import { transactionMarkerIn } from "../producers/transaction-marker.ts";

const ABORT = { commits: false, coordinatorEpoch: 1 };
const COMMIT = { commits: true, coordinatorEpoch: 1 };
const inTransaction = (batch: KeyedBatch, producerId: number, baseSequence = 0): KeyedBatch => ({
  ...batch,
  producerId,
  baseSequence,
  isTransactional: true,
});
const marker = (baseOffset: number, producerId: number, how: typeof ABORT): KeyedBatch => ({
  baseOffset,
  records: [],
  producerId,
  producerEpoch: 1,
  marker: how,
});

/** Reads the log in pieces, filtering each as a `read_committed` consumer does (KIP-98). */
function committedRecords(log: TestLog): TestRecord[] {
  const records: TestRecord[] = [];
  const end = log.log.lastStableOffset;
  for (let from = log.log.logStartOffset; from < end;) {
    const { batches, aborted = [] } = log.read({ from, upTo: end, maxBytes: 300, includesAborted: true });
    if (batches.length === 0) break;
    const waiting = [...aborted];
    const dropped = new Set<number>();
    for (const batch of batches) {
      const { producerId, lastOffset, isControl, isTransactional } = batch.meta;
      while (waiting[0] && waiting[0].firstOffset <= lastOffset) dropped.add(waiting.shift()!.producerId);
      if (isControl && transactionMarkerIn(batch.bytes)?.commits === false) dropped.delete(producerId);
      else if (!isControl && !(isTransactional && dropped.has(producerId)))
        records.push(...recordsOf(batch).filter(({ offset }) => offset >= from));
    }
    from = Offset(batches.at(-1)!.meta.lastOffset + 1);
  }
  return records;
}

test("L76 records of aborted transactions are removed and supersede nothing", () => {
  const log = new TestLog([
    puts(0, ["a", "1"], ["b", "1"]),
    inTransaction(puts(2, ["a", "2"], ["c", "1"]), 7),
    inTransaction(puts(4, ["b", "2"]), 8),
    marker(5, 7, ABORT),
    marker(6, 8, COMMIT),
    puts(7, ["d", "1"]),
  ]);
  log.clean();
  expect(log.shown()).toEqual(["a=1@0", "b=2@4", "d=1@7"]);
});

test("L77 a marker is retained for delete.retention.ms after its transaction's last record is removed (KIP-534)", () => {
  const log = new TestLog([
    inTransaction(puts(0, ["a", "1"]), 7),
    marker(1, 7, ABORT),
    inTransaction(puts(2, ["b", "1"]), 8),
    marker(3, 8, COMMIT),
    puts(4, ["b", "2"]),
  ]);
  log.log.producers.expire(0, 1);
  log.log.producers.expire(1, 1);
  const markers = () => log.batches().flatMap((it) => (it.meta.isControl ? [[it.meta.baseOffset, horizonOf(it)]] : []));
  log.clean({ nowMs: 1000 });
  const without = [
    [1, null],
    [3, null],
  ];
  expect([log.shown(), markers()]).toEqual([["b=2@4"], without]);
  log.clean({ nowMs: 1010 });
  expect(markers()).toEqual(without.map(([at]) => [at, 1010 + RETENTION_MS]));
  log.clean({ nowMs: 1010 + RETENTION_MS - 1 });
  expect(markers()).toHaveLength(2);
  log.clean({ nowMs: 1010 + RETENTION_MS });
  expect(markers()).toEqual([]);
});

test("L54 the marker that began a producer's epoch is retained, eventually as an empty batch", () => {
  const log = new TestLog([inTransaction(puts(0, ["a", "1"]), 7), marker(1, 7, ABORT), puts(2, ["b", "1"])]);
  for (const nowMs of [1000, 1001, 1001 + RETENTION_MS]) log.clean({ nowMs });
  expect(log.batches().map(({ meta }) => [meta.baseOffset, meta.producerEpoch, meta.recordCount])).toEqual([
    [1, 1, 0],
    [2, -1, 1],
  ]);
  log.log.append(keyedBatch({ ...inTransaction(puts(3, ["b", "2"]), 7), producerEpoch: 1 }));
  log.log.append(keyedBatch({ ...marker(4, 7, COMMIT), producerEpoch: 2 }));
  log.commit();
  expect(valuesOf(committedRecords(log))).toEqual({ b: "2" });
});

test("L78 nothing is compacted beyond the last stable offset", () => {
  const log = new TestLog([
    puts(0, ["a", "1"]),
    puts(1, ["a", "2"]),
    inTransaction(puts(2, ["a", "3"]), 7),
    puts(3, ["a", "4"]),
  ]);
  log.clean();
  expect(log.shown()).toEqual(["a=2@1", "a=3@2", "a=4@3"]);
});

test("L76 L77 repeated compaction of any transaction history preserves the committed values", async () => {
  const record = fc.record({
    key: fc.constantFrom("a", "b", "c"),
    value: fc.option(fc.constantFrom("1", "2"), { freq: 4 }),
  });
  const step = fc.record({
    producerId: fc.nat(2),
    records: fc.array(record, { minLength: 1, maxLength: 3 }),
    does: fc.constantFrom("write", "write", "write", "commit", "abort", "plain"),
    cleans: fc.nat(4),
    keysMax: fc.integer({ min: 1, max: 8 }),
    laterMs: fc.nat(RETENTION_MS * 2),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const log = new TestLog();
      const written: { readonly batch: KeyedBatch; fate: "open" | "committed" | "aborted" }[] = [];
      let nowMs = 1000;
      for (const { producerId, records, does, cleans, keysMax, laterMs } of steps) {
        const baseOffset = log.log.logEndOffset;
        const entry = log.log.producers.get(producerId);
        const producerEpoch = entry?.producerEpoch ?? 0;
        const last = entry?.batches.at(-1);
        if (does === "plain") {
          written.push({ batch: { baseOffset, records }, fate: "committed" });
          log.log.append(keyedBatch(written.at(-1)!.batch));
        } else if (does === "write") {
          const baseSequence = last?.producerEpoch === producerEpoch ? last.lastSequence + 1 : 0;
          const batch = { baseOffset, records, producerId, producerEpoch, baseSequence, isTransactional: true };
          written.push({ batch, fate: "open" });
          log.log.append(keyedBatch(batch));
        } else if (entry) {
          const how = does === "commit" ? COMMIT : ABORT;
          log.log.append(keyedBatch({ ...marker(baseOffset, producerId, how), producerEpoch: producerEpoch + 1 }));
          for (const it of written)
            if (it.fate === "open" && it.batch.producerId === producerId)
              it.fate = how.commits ? "committed" : "aborted";
        }
        log.commit();
        if (cleans === 0) log.clean({ nowMs: (nowMs += laterMs), keysMax });
        const stable = log.log.lastStableOffset;
        const truth = written
          .filter(({ batch, fate }) => fate === "committed" && batch.baseOffset < stable)
          .flatMap(({ batch }) => recordsOf(keyedBatch(batch)));
        expect(valuesOf(committedRecords(log))).toEqual(valuesOf(truth));
      }
    }),
    { numRuns: 300 },
  );
});
