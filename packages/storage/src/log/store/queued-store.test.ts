import { Offset, Uuid, ZERO_UUID } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { appendAll, testBatch } from "../../../test/log/batches.ts";
import { aborted, range } from "../../../test/log/offsets.ts";
import { descriptorOf } from "../../../test/log/store-driver.ts";
import { emptyDisk, MemoryDisk } from "../memory/memory-disk.ts";
import { MemoryLogStore } from "../memory/memory-log.ts";
import { emptyStoredLog } from "../memory/stored-log.ts";
import type { LogEvent, PartitionLog, Ticket } from "../partition-log.ts";
import { ROW_BYTES } from "./batch-rows.ts";
import { QueuedStore } from "./queued-store.ts";

const PAYLOAD = "x".repeat(39);
/** The memory used by a batch with that payload. */
const BATCH_BYTES = 100 + ROW_BYTES;
/** The share of the budget that remains after eviction. */
const EVICTION_TARGET = 15 / 16;

function openStore(tailBatches: number) {
  const store = new MemoryLogStore(Uuid("a0000000000000000000aA"), {
    tailBytesMax: (tailBatches * BATCH_BYTES) / EVICTION_TARGET,
  });
  const events: LogEvent[] = [];
  store.onEvent((event) => events.push(event));
  return { store, events, disk: store.disk, log: store.create(descriptorOf(0)) };
}

function append(log: PartitionLog, ...offsets: number[]): void {
  for (const baseOffset of offsets)
    log.append(testBatch({ baseOffset, payload: PAYLOAD, timestampMs: baseOffset * 10 }));
}

const basesOf = (event: LogEvent | undefined) =>
  event?.type === "read" ? event.batches.map(({ meta }) => meta.baseOffset) : event;
const isCold = (log: PartitionLog, from: number) =>
  log.readTail({ from: Offset(from), upTo: log.logEndOffset, maxBytes: 1 }).kind === "cold";

test("L43 uncommitted batches are never evicted, and committed ones are evicted oldest first", () => {
  const { store, disk, log } = openStore(2);
  append(log, 0, 1, 2);
  store.submitWrites();
  append(log, 3, 4, 5, 6);
  store.submitWrites();
  disk.commitNext();
  expect([0, 1, 2, 3].map((from) => isCold(log, from))).toEqual([true, true, true, false]);
  expect(log.readTail({ from: Offset(3), upTo: Offset(7), maxBytes: 1000 })).toMatchObject({
    kind: "batches",
    batches: { length: 4 },
  });
  disk.commitNext();
  expect([4, 5].map((from) => isCold(log, from))).toEqual([true, false]);
});

test("L43 a busy log does not push a quiet one out of memory", () => {
  const { store, disk, log: busy } = openStore(8);
  const quiet = store.create(descriptorOf(1));
  append(quiet, 0, 1);
  append(busy, ...Array.from({ length: 50 }, (_, i) => i));
  store.submitWrites();
  disk.commitNext();
  expect([isCold(quiet, 0), isCold(busy, 0), isCold(busy, 49)]).toEqual([false, true, false]);
});

test("L79 batches that are minutes old are evicted, except for each log's newest", () => {
  const { store, disk, log } = openStore(10_000);
  const other = store.create(descriptorOf(1));
  let end = 0;
  const minute = (wallMs: number) => {
    append(log, ...Array.from({ length: 300 }, () => end++));
    if (wallMs === 0) append(other, 0);
    store.submitWrites({ wallMs });
    disk.commitNext();
  };
  for (let at = 0; at < 8; at++) minute(at * 60_000);
  expect(isCold(log, 0)).toBe(false);
  for (let at = 8; at < 30; at++) minute(at * 60_000);
  // Eight rounds, here of a minute each.
  expect([isCold(log, 21 * 300), isCold(log, 22 * 300)]).toEqual([true, false]);
  expect(isCold(other, 0)).toBe(false);
});

test("L44 a search finds batches that were evicted while its disk query was in flight", () => {
  const { store, events, disk, log } = openStore(2);
  append(log, 0, 1, 2, 3);
  store.submitWrites();
  disk.commitNext();
  append(log, 4, 5, 6, 7);
  store.submitWrites();
  expect(isCold(log, 2)).toBe(false);
  log.findTimestamp(1, 25, Offset(8));
  disk.commitNext();
  expect(isCold(log, 3)).toBe(true);
  disk.settle();
  const found = events.at(-1)!;
  expect(found.type === "found" && found.batch?.meta.baseOffset).toBe(3);
});

test("L44 a read in a gap continues after it, even if those batches were evicted in the meantime", () => {
  const { store, events, disk, log } = openStore(2);
  append(log, 0, 1);
  store.submitWrites();
  disk.commitNext();
  // [2, 6) is a gap. After the truncation, the tail starts at its end.
  append(log, 6, 7);
  store.submitWrites();
  disk.commitNext();
  expect(isCold(log, 1)).toBe(true);
  log.truncateTo(Offset(6));
  append(log, 6, 7, 8, 9);
  store.submitWrites();
  log.readCold(1, { from: Offset(0), upTo: Offset(10), maxBytes: 1000 });
  log.readCold(2, { from: Offset(2), upTo: Offset(10), maxBytes: 1000 });
  disk.commitNext();
  expect(isCold(log, 7)).toBe(true);
  disk.settle();
  const results = new Map(events.flatMap((event) => (event.type === "read" ? [[event.id, event] as const] : [])));
  expect(basesOf(results.get(1))).toEqual([0, 1]);
  expect(basesOf(results.get(2))).toContain(6);
});

test("L45 an uncommitted log start offset already hides the records below it", () => {
  const { store, events, disk, log } = openStore(1);
  append(log, 0, 1, 2, 3);
  store.submitWrites();
  disk.commitNext();
  log.setHighWatermark(Offset(4));
  log.setLogStartOffset(Offset(2));
  log.findTimestamp(1, 0, Offset(4));
  disk.completeRead();
  store.submitWrites();
  disk.settle();
  const found = events.find((event) => event.type === "found");
  expect(found?.type === "found" && found.batch?.meta.baseOffset).toBe(2);
  expect(log.readTail({ from: Offset(1), upTo: Offset(4), maxBytes: 1 }).kind).toBe("out-of-range");
});

test("L46 an in-flight read does not return a batch removed by an unclean truncation", () => {
  const { store, events, disk, log } = openStore(1);
  append(log, 0, 1, 2, 3);
  store.submitWrites();
  disk.commitNext();
  log.readCold(1, { from: Offset(0), upTo: Offset(3), maxBytes: 1000 });
  log.truncateTo(Offset(1), { unclean: true });
  disk.completeRead();
  expect(basesOf(events.at(-1))).toEqual([0]);
});

test("L47 a truncation inside a batch removes the entire batch", () => {
  const { log } = openStore(10);
  log.append(testBatch({ baseOffset: 0, records: 5 }));
  log.append(testBatch({ baseOffset: 5, records: 5 }));
  log.truncateTo(Offset(7));
  expect(log.logEndOffset).toBe(5);
  log.append(testBatch({ baseOffset: 5, records: 5, epoch: 1 }));
  expect(log.logEndOffset).toBe(10);
});

test("L48 high watermarks do not trigger a write, and are included in the next one", () => {
  const { store, disk, log } = openStore(10);
  const other = store.create(descriptorOf(1));
  append(log, 0);
  const ticket = store.submitWrites();
  disk.commitNext();
  log.setHighWatermark(Offset(1));
  expect(store.submitWrites()).toBe(ticket);
  append(other, 0);
  store.submitWrites();
  disk.commitNext();
  const again = new MemoryLogStore(disk.crash());
  expect(again.logs.get(log.descriptor.key)!.highWatermark).toBe(1);
});

/** The test sends the disk's reports. */
function scriptedStore() {
  const disk = new MemoryDisk(emptyDisk(ZERO_UUID));
  const onReport = vi.spyOn(disk, "onReport");
  const store = new QueuedStore(disk, { tailBytesMax: 0 });
  const events: LogEvent[] = [];
  store.onEvent((event) => events.push(event));
  return { store, disk, events, log: store.create(descriptorOf(0)), report: onReport.mock.calls[0]![0] };
}

test("a report may cover several tickets, but none twice or early, and a size counts only for the last", () => {
  const { store, log, events, report } = scriptedStore();
  const { key } = log.descriptor;
  for (const offset of [0, 1, 2]) {
    append(log, offset);
    store.submitWrites();
  }
  const sizes = [{ key, ticket: 1 as Ticket, sizeBytes: 5, maxTimestampMs: 0 }];
  const commit = (ticket: number) => report({ type: "committed", ticket: ticket as Ticket, sizes });
  commit(2);
  for (const ticket of [2, 4]) expect(() => commit(ticket)).toThrow(`ticket ${ticket}`);
  expect([log.durableEndOffset, log.sizeBytes, store.health.uncommittedBytes]).toEqual([2, 300, 100]);
  store.create(descriptorOf(1));
  commit(3);
  commit(store.submitWrites());
  expect(events).toStrictEqual(
    [key, key, descriptorOf(1).key].map((each, at) => ({ type: "committed", ticket: 2 + at, logs: [each] })),
  );
});

test("a failure report takes the store offline, and ends its writes", () => {
  const { store, disk, log, report } = scriptedStore();
  append(log, 0);
  expect([store.checkpointPending, store.lostMetadata, store.earlierIncarnations]).toEqual([true, false, []]);
  report({ type: "damaged", key: descriptorOf(9).key, range: range(0, 1), reason: "of a removed log" });
  report({ type: "failed", reason: "EIO" });
  expect([store.health.state, store.checkpointPending, store.submitWrites(), disk.pendingTickets]).toEqual([
    "offline",
    false,
    0,
    [],
  ]);
});

test.each([{ topicName: "renamed" }, { retentionClass: "compact" }])(
  "a log's new description is stored: %j",
  async (change) => {
    const { store, disk, log } = openStore(1);
    append(log, 0);
    const descriptor = { ...log.descriptor, ...change };
    expect(store.create(descriptor).descriptor).toEqual(descriptor);
    store.submitWrites();
    log.setHighWatermark(Offset(1));
    await store.close(1);
    expect(disk.committed.logs.get(descriptor.key)).toMatchObject({ descriptor, highWatermark: 1 });
  },
);

test("a removed log's state reaches neither its successor nor the producer budget", () => {
  const { store, disk, log } = openStore(1);
  appendAll(log, { baseOffset: 0, records: 2, producerId: 1, baseSequence: 0 });
  store.submitWrites();
  disk.settle();
  expect([store, new MemoryLogStore(disk.committed)].map(({ producerBudget }) => producerBudget.ids)).toEqual([1, 1]);
  log.setHighWatermark(Offset(1));
  store.remove(log.descriptor.key);
  expect(store.checkpointPending).toBe(false);
  log.setLogStartOffset(Offset(1));
  store.create(log.descriptor);
  store.submitWrites();
  disk.settle();
  expect([[...disk.committed.logs.values()], store.producerBudget.ids]).toEqual([[emptyStoredLog(log.descriptor)], 0]);
});

test("the memory of recent batches counts each buffer once", () => {
  const { store, disk, log } = openStore(9);
  expect(store.recentBatchesBytes()).toBe(0);
  append(log, 0);
  const firstBytes = store.recentBatchesBytes();
  vi.spyOn(disk, "adopt").mockReturnValue(new Uint8Array(5_000).subarray(0, 100));
  append(log, 1, 2);
  Object.assign(disk, { reusableBytes: 7 });
  expect([firstBytes, store.recentBatchesBytes() - firstBytes]).toEqual([100 + 16 * (ROW_BYTES - 8), 5_007]);
});

test("a read that found a gap continues on disk if the tail has moved, and drops what was truncated", () => {
  const { store, disk, log, events, report } = scriptedStore();
  append(log, 0, 1, 2);
  const read = vi.spyOn(disk, "read").mockImplementation(() => {});
  log.readCold(1, { ...range(0, 9), maxBytes: 999, includesAborted: true });
  store.submitWrites();
  disk.settle();
  report({ type: "read", id: 1, batches: [] });
  expect(read.mock.calls.map(([, , spec]) => spec)).toMatchObject([range(0, 0), range(0, 3)]);
  log.truncateTo(Offset(2));
  const batches = [1, 2].map((baseOffset) => testBatch({ baseOffset }));
  report({ type: "read", id: 1, batches, aborted: [aborted(0, 1, 0), aborted(0, 2)] });
  expect(events.at(-1)).toEqual({ type: "read", id: 1, batches: batches.slice(0, 1), aborted: [aborted(0, 1, 0)] });
});
