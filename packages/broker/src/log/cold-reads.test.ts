import { MemoryHolds, Offset, randomUuid, registerMemory, seededRandom } from "@vitrine/core";
import { type LogKey, MemoryLogStore } from "@vitrine/storage/log";
import { buildBatch, readBatchMetadata } from "@vitrine/protocol";
import { isBatchError } from "@vitrine/protocol/batch";
import { expect, test } from "vitest";
import { ColdReads } from "./cold-reads.ts";
import type { ColdRead } from "../runtime/runtime.ts";

/** A log with one record that is only on disk. The test decides when reads complete. */
function logOnDisk() {
  const topicId = randomUuid(seededRandom(1));
  const store = new MemoryLogStore(topicId, { tailBytesMax: 0 });
  const key = `${topicId}-0` as LogKey;
  const log = store.create({ key, topicId, partition: 0, topicName: "t", retentionClass: "delete" });
  const reads = new ColdReads();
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
