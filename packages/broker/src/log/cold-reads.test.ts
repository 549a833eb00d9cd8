import { MemoryHolds, Offset, randomUuid, registerMemory, seededRandom } from "@vitrine/core";
import { type CleanRequest, type LogKey, MemoryLogStore } from "@vitrine/storage/log";
import { buildBatch, readBatchMetadata } from "@vitrine/protocol";
import { isBatchError } from "@vitrine/protocol/batch";
import { expect, test } from "vitest";
import { LogHost, range } from "../../test/log-host.ts";
import { ColdReads } from "./cold-reads.ts";
import type { ColdRead } from "../runtime/runtime.ts";

/** A log with one record that is only on disk. The test decides when reads complete. */
function logOnDisk() {
  const topicId = randomUuid(seededRandom(1));
  const store = new MemoryLogStore(topicId, { tailBytesMax: 0 });
  const key = `${topicId}-0` as LogKey;
  const log = store.create({ key, topicId, partition: 0, topicName: "t", retentionClass: "delete" });
  const reads = new ColdReads(() => true);
  store.onEvent((event) => "id" in event && reads.deliver(event));
  const bytes = buildBatch([{ key: null, value: new Uint8Array(9), timestampMs: 1 }]);
  const meta = readBatchMetadata(bytes);
  if (isBatchError(meta)) throw new Error(meta.message);
  log.append({ bytes, meta });
  store.submitWrites();
  store.disk.settle();
  return { log, reads, disk: store.disk };
}

test("B73 a retried fetch joins the disk read that is in progress", () => {
  const { log, reads, disk } = logOnDisk();
  const responses: ColdRead[] = [];
  const send = (from: number, maxBytes: number) =>
    reads.readCold(log, { from: Offset(from), upTo: Offset(1), maxBytes }, (read) => responses.push(read));
  send(0, 100);
  send(0, 100);
  send(0, 200);
  expect(disk.pendingReads).toBe(1);
  // This request's limit is below that of the pending read.
  send(0, 50);
  expect(disk.pendingReads).toBe(2);
  disk.settle();
  expect(responses.map((read) => read.ok && read.batches.length)).toEqual([1, 1, 1, 1]);
  send(0, 100);
  expect(disk.pendingReads).toBe(1);
});

test("B73 waiters for a hung disk are bounded, and new reads are accepted once it recovers", () => {
  const { log, reads, disk } = logOnDisk();
  const errors: string[] = [];
  const send = () =>
    reads.readCold(log, { from: Offset(0), upTo: Offset(1), maxBytes: 100 }, (read) => {
      if (!read.ok) errors.push(read.error);
    });
  for (let i = 0; i < 10_001; i++) send();
  expect(errors).toEqual(["KAFKA_STORAGE_ERROR"]);
  disk.settle();
  send();
  disk.settle();
  expect(errors).toHaveLength(1);
});

test.each([
  { second: "releases it too", secondHolds: new MemoryHolds(), unusedInTheEnd: 1 },
  { second: "never releases it", secondHolds: undefined, unusedInTheEnd: 0 },
])("L100 a shared read stays valid for a second fetch that $second", ({ secondHolds, unusedInTheEnd }) => {
  const { log, reads, disk } = logOnDisk();
  const spec = { from: Offset(0), upTo: Offset(1), maxBytes: 100 };
  let unused = 0;
  reads.readCold(log, spec, (read) => {
    if (read.ok) registerMemory(read.batches[0]!.bytes.buffer, () => unused++);
  });
  disk.settle();
  const firstHolds = new MemoryHolds();
  reads.readCold(log, { ...spec, holds: firstHolds }, () => {});
  reads.readCold(log, { ...spec, holds: secondHolds }, () => {});
  expect(disk.pendingReads).toBe(1);
  disk.settle();
  firstHolds.release();
  expect(unused).toBe(0);
  secondHolds?.release();
  expect(unused).toBe(unusedInTheEnd);
});

const SPEC = { ...range(0, 2), maxBytes: 1_000 };

test.each([
  [{}, range(0, 3), 1],
  [{}, range(0, 1), 2],
  [{}, range(1, 2), 2],
  [{}, { isForRepair: true }, 2],
  [{}, { includesAborted: true }, 2],
  [{ includesAborted: true }, { includesAborted: true }, 1],
] as const)("a read with %j and one with %j take %i disk reads (B73)", (first, second, count) => {
  const host = new LogHost();
  const { log } = host.add(3);
  for (const spec of [first, second]) host.reads.readCold(log, { ...SPEC, ...spec }, () => {});
  expect(host.store.disk.pendingReads).toBe(count);
});

test("only a read since the last truncation is joined, and the oldest unfinished one is known", () => {
  const host = new LogHost();
  const [{ log }, { reads, store }] = [host.add(3, { highWatermark: 2 }), host];
  const read = () => reads.readCold(log, SPEC, () => {});
  read();
  log.truncateTo(Offset(2));
  read();
  expect([store.disk.pendingReads, reads.oldestRead]).toEqual([2, 1]);
  store.disk.completeRead();
  read();
  expect([store.disk.pendingReads, reads.oldestRead]).toEqual([1, 2]);
  host.settle();
  expect([reads.oldestRead, reads.deliver({ type: "read", id: 2, batches: [] })]).toEqual([null, false]);
});

test("I/O errors of existing logs are counted until a read succeeds", () => {
  const host = new LogHost();
  const [{ log }, { reads, store }] = [host.add(3), host];
  const failuresAfter = (error?: "KAFKA_STORAGE_ERROR" | "CORRUPT_MESSAGE") => {
    const failure = error && { error, reason: "why", range: range(0, 1) };
    const results: ColdRead[] = [];
    reads.readCold(log, SPEC, (read) => results.push(read));
    const id = reads.oldestRead!;
    expect(reads.deliver(failure ? { type: "read-failed", id, ...failure } : { type: "read", id, batches: [] })).toBe(
      true,
    );
    expect(results).toEqual([failure ? { ok: false, ...failure } : { ok: true, batches: [], aborted: [] }]);
    return reads.failedReads;
  };
  const io = "KAFKA_STORAGE_ERROR";
  expect(([io, "CORRUPT_MESSAGE", io, undefined] as const).map(failuresAfter)).toEqual([1, 1, 2, 0]);
  store.remove(log.descriptor.key);
  expect(failuresAfter(io)).toBe(0);
});

test("every query reports a failed read, and fails at once while 10,000 are pending", () => {
  const { log, reads, disk } = logOnDisk();
  const results: unknown[] = [];
  const add = (result: unknown) => void results.push(result);
  const queryAll = () => {
    reads.readCold(log, SPEC, add);
    reads.findTimestamp(log, 0, SPEC, add);
    reads.findTimeRetentionOffset(log, 5, add);
    reads.findKey(log, { ...SPEC, hash: 1, order: "oldest" }, add);
    reads.survey(log, { ...SPEC, rules: { segmentBytes: 1, segmentMs: 1 }, last: null }, add);
  };
  const failed = { ok: false, error: "KAFKA_STORAGE_ERROR" } as const;
  queryAll();
  for (let id = 1; id <= 5; id++) reads.deliver({ type: "read-failed", id, error: failed.error, reason: "" });
  expect(results.splice(0)).toMatchObject([failed, failed, null, null, null]);
  queryAll();
  reads.clean(log, {} as CleanRequest, add);
  disk.settle();
  expect(results.splice(0)).toMatchObject([{ ok: true }, { ok: true }, 1, { reached: 2 }, { segments: [{}] }, failed]);
  for (let count = 0; count < 10_000; count++) reads.findSizeRetentionOffset(log, 1, add);
  queryAll();
  expect(results).toMatchObject([failed, failed, null, null, null]);
});
