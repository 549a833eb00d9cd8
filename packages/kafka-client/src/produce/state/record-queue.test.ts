import type { ErrorName } from "@vitrine/core";
import { expect, test } from "vitest";
import { failureOf } from "../../failure.ts";
import { RecordQueue } from "./record-queue.ts";
import type { Job } from "./record-queue.ts";
import { sizeOf, type NewRecord } from "../new-record.ts";

const ROOM = 1_000_000;

function record(text: string): NewRecord {
  return { key: null, value: Buffer.from(text), headers: [], timestampMs: 0 };
}

/** Drains a queue into a leader with the given rules. Returns its log and each record's outcome. */
function write(
  jobs: readonly { readonly values: readonly string[]; readonly isAtomic?: boolean }[],
  leader: { readonly bytesMax?: number; readonly isBad?: (value: string) => boolean; readonly names?: boolean },
) {
  const queue = new RecordQueue();
  const outcomes: string[][] = jobs.map(() => []);
  jobs.forEach(({ values, isAtomic = false }, at) => {
    const records = values.map(record);
    const bytes = sizeOf(records);
    const onOutcome: Job["onOutcome"] = (index, count, outcome) => {
      for (let i = 0; i < count; i++) {
        expect(outcomes[at]![index + i]).toBeUndefined();
        outcomes[at]![index + i] = outcome.ok ? String(outcome.firstOffset + i) : outcome.failure.message;
      }
    };
    queue.add({ id: at, records, bytes, from: 0, deadlineMs: 10, isAtomic, onOutcome });
  });
  const log: string[] = [];
  let sends = 0;
  while (!queue.isEmpty) {
    const { batch } = queue.take(0, ROOM);
    sends += 1;
    const values = batch.flatMap((job) => job.records.map(({ value }) => Buffer.from(value!).toString()));
    const bytes = batch.reduce((sum, job) => sum + job.bytes, 0);
    const bad = values.flatMap((value, index) => (leader.isBad?.(value) === true ? [index] : []));
    const rejection = (error: ErrorName) => ({ ok: false as const, failure: failureOf(error, error) });
    const rejected =
      bytes > (leader.bytesMax ?? Infinity)
        ? rejection("MESSAGE_TOO_LARGE")
        : bad.length > 0
          ? rejection("INVALID_RECORD")
          : null;
    if (rejected !== null) {
      const invalidRecords = bad.map((index) => ({ index, failure: failureOf("INVALID_RECORD", "bad") }));
      const named = leader.names !== false && rejected.failure.error === "INVALID_RECORD";
      for (const { job, outcome } of queue.onBatchFailed(batch, named ? { ...rejected, invalidRecords } : rejected))
        job.onOutcome(job.from, job.records.length, outcome);
      continue;
    }
    let firstOffset = log.length;
    for (const job of batch) {
      job.onOutcome(job.from, job.records.length, {
        ok: true,
        firstOffset,
        logAppendTimeMs: null,
        leader: 1,
        leaderEpoch: 0,
      });
      firstOffset += job.records.length;
    }
    log.push(...values);
  }
  return { log, outcomes, sends };
}

const isBad = (value: string) => value.startsWith("bad");

test("PR9 records that the leader identifies fail, and the others are written in order in one more batch", () => {
  const { log, outcomes, sends } = write(
    [{ values: ["bad", "a", "b"] }, { values: ["c", "bad", "d", "bad"] }, { values: ["e"], isAtomic: true }],
    { isBad },
  );
  expect(log).toEqual(["a", "b", "c", "d", "e"]);
  expect(outcomes).toEqual([["bad", "0", "1"], ["2", "bad", "3", "bad"], ["4"]]);
  expect(sends).toBe(2);
});

test("PR9 an atomic job fails as a whole, and its neighbours do not", () => {
  const { log, outcomes } = write(
    [{ values: ["a"] }, { values: ["b", "bad"], isAtomic: true }, { values: ["c"], isAtomic: true }],
    {
      isBad,
    },
  );
  expect(log).toEqual(["a", "c"]);
  expect(outcomes).toEqual([["0"], ["bad", "bad"], ["1"]]);
});

test("PR9 if the leader identifies no record, each job is sent alone", () => {
  const { log, outcomes } = write([{ values: ["a"] }, { values: ["bad"] }, { values: ["c"] }], { isBad, names: false });
  expect(log).toEqual(["a", "c"]);
  expect(outcomes).toEqual([["0"], ["INVALID_RECORD"], ["1"]]);
});

test("PR9 batches shrink to the broker's limit, and only a record that never fits fails", () => {
  const values = Array.from({ length: 2_000 }, (_, i) => (i === 700 ? "x".repeat(5_000) : String(i)));
  const { log, outcomes, sends } = write([{ values }, { values: ["last"], isAtomic: true }], { bytesMax: 4_000 });
  expect(log).toEqual([...values.filter((_, i) => i !== 700), "last"]);
  expect(outcomes[0]![700]).toBe("MESSAGE_TOO_LARGE");
  expect(outcomes[0]!.filter((text) => text === "MESSAGE_TOO_LARGE")).toHaveLength(1);
  expect(sends).toBeLessThan(60);
});

test("PR8 expired jobs are not sent", () => {
  const queue = new RecordQueue();
  const job = { id: 0, records: [record("a")], bytes: 40, from: 0, deadlineMs: 5, isAtomic: true, onOutcome: () => {} };
  queue.add(job);
  queue.add({ ...job, deadlineMs: 6 });
  expect(queue.take(5, ROOM)).toMatchObject({ batch: [{ deadlineMs: 6 }], expired: [{ deadlineMs: 5 }] });
  expect(queue.isEmpty).toBe(true);
});

test("PR9 a job is bisected until its invalid records are found", () => {
  const { log, outcomes } = write([{ values: ["a", "bad", "b", "c", "bad"] }], { isBad, names: false });
  expect(log).toEqual(["a", "b", "c"]);
  expect(outcomes).toEqual([["0", "INVALID_RECORD", "1", "2", "INVALID_RECORD"]]);
});
