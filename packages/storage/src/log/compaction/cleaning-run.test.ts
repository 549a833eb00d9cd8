/** The steps of a compaction, and their counts. */
import { Offset } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { puts, TestLog } from "../../../test/log/compacted-log.ts";
import { jsonFormat, keyedBatch } from "../../../test/log/keyed-batches.ts";
import { aborted, numbers, range } from "../../../test/log/offsets.ts";
import { MemoryCleaner } from "../memory/memory-cleaner.ts";
import type { AbortedTransaction, Batch } from "../types.ts";
import { CleaningRun, type CleaningSource, type CleanStep } from "./cleaning-run.ts";
import type { CompactionPlan } from "./compaction.ts";

const planUpTo = (upTo: number, more: Partial<CompactionPlan> = {}): CompactionPlan => ({
  dirtyFrom: Offset(0),
  upTo: Offset(upTo),
  highWatermark: Offset(9_999),
  nowMs: 1_000,
  deleteRetentionMs: 0,
  purgeLimit: Offset(0),
  keysMax: 999,
  producers: { unpacked: [], blocks: [] },
  ...more,
});

function stepsOf(
  batches: readonly Batch[],
  plan: CompactionPlan,
  transactions: AbortedTransaction[] = [],
): CleanStep[] {
  const cleaner = new MemoryCleaner(jsonFormat);
  const steps: CleanStep[] = [];
  for (let from = Offset(0); ;) {
    const report = cleaner.step(1, { batches, aborted: transactions }, { run: 1, plan, from });
    if (report.type !== "cleaned") throw new Error(JSON.stringify(report));
    steps.push(report.step);
    if (report.step.kind === "filtered" && (from = report.step.upTo) >= report.step.end) return steps;
  }
}

/** JSON may end in spaces. */
function padded(offset: number, sizeBytes: number, key = String(offset)): Batch {
  const { meta, bytes } = keyedBatch(puts(offset, [key, "v"]));
  return { meta, bytes: Buffer.concat([bytes, Buffer.alloc(sizeBytes - bytes.length, " ")]) };
}

test.each([
  [200, 500],
  [1 << 19, 2],
  [(1 << 20) + 1, 1],
])("with batches of %i bytes, a step reads %i", (sizeBytes, count) => {
  const batches = numbers(0, count + 2).map((offset) => padded(offset, sizeBytes));
  const [first, second] = [{ readBytes: count * sizeBytes }, { readBytes: sizeBytes }];
  expect(stepsOf(batches, planUpTo(count + 1))).toMatchObject([
    { kind: "mapped", ...first },
    { kind: "mapped", ...second },
    { ...range(0, count), ...first, batches: null },
    { ...range(count, count + 1), ...second, keptBytes: sizeBytes },
  ]);
});

test("a run covers a gap at its end, and counts what it read and kept", () => {
  const transactional = (offset: number, producerId: number) =>
    keyedBatch({ ...puts(offset, ["t", "v"]), producerId, isTransactional: true });
  const batches = [
    keyedBatch(puts(0, ["clean", "v"], ["a", "v"], [null, "v"])),
    padded(3, 200, "a"),
    transactional(4, 8),
    transactional(5, 7),
  ];
  const counts = { keys: 2, recordsRead: 6, recordsKept: 3, recordsWithoutKey: 1, purgedTo: 0, held: null };
  expect(stepsOf(batches, planUpTo(9, { dirtyFrom: Offset(1) }), [aborted(3, 9)]).at(-1)).toMatchObject({
    ...range(6, 9),
    counts,
  });
});

test.each([
  [0, 0, range(0, 3)],
  [1, 1, range(1, 3)],
  [9, 3, null],
])("with the limit %i, tombstones are purged up to %i, and held at %j (L120)", (limit, purgedTo, held) => {
  const log = new TestLog(["a", "b", "c"].map((key, offset) => puts(offset, [key, null])));
  log.clean({ nowMs: 0 });
  expect(log.clean({ purgeLimit: Offset(limit) }).counts).toMatchObject({ purgedTo, held });
});

test.each([
  [-1, -500],
  [0, 0],
])("a rebuilt batch with the timestamp %i is indexed under %i", (timestampMs, maxTimestampMs) => {
  const { meta, bytes } = keyedBatch({ ...puts(0, ["a", "1"], ["a", "2"]), timestampMs });
  const steps = stepsOf([{ meta: { ...meta, maxTimestampMs: -500 }, bytes }], planUpTo(2));
  expect(steps[1]).toMatchObject({ batches: [{ meta: { maxTimestampMs, recordCount: 1 } }] });
});

test("a consolidating run rewrites unchanged batches, but no empty range", () => {
  const batches = [
    padded(0, 200),
    testBatch({ baseOffset: 1, producerId: 1, marker: { commits: true, coordinatorEpoch: 0 } }),
  ];
  const source = {
    batches: (from: number) => batches.slice(from),
    aborted: vi.fn<CleaningSource["aborted"]>(() => []),
  };
  const run = new CleaningRun(planUpTo(2), jsonFormat);
  run.step(Offset(0), source);
  batches.pop();
  expect([0, 1].map((from) => run.step(Offset(from), source, { rewritesAll: true }))).toMatchObject([
    { batches },
    { batches: null },
  ]);
  expect(source.aborted).not.toHaveBeenCalled();
});

test("records that cannot be decoded fail the step", () => {
  expect(() => stepsOf([testBatch({ baseOffset: 0 })], planUpTo(1))).toThrow(/clean-failed.*INVALID_RECORD/);
});
