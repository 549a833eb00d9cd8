import { MemoryHolds, Offset, releaseMemory } from "@vitrine/core";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir, type TestStore } from "../../../test/sqlite/open-store.ts";
import { findDamage } from "../reading/find-damage.ts";
import { SlabPool } from "./slab-pool.ts";
import { Slabs } from "./slabs.ts";

const MEBIBYTE = 1024 * 1024;
const LARGE_BYTES = 300_000;
const open = openInFreshDir(() => {});

/** Appends a batch as the produce handler does: from a frame that is released afterwards. Returns the frame's slab. */
function appendFrame({ disk }: TestStore, log: PartitionLog, sizeBytes: number): ArrayBufferLike {
  const { meta, bytes } = makeBatch({ baseOffset: log.logEndOffset, sizeBytes });
  const frame = disk.allocate(sizeBytes);
  frame.set(bytes);
  log.append({ meta, bytes: frame });
  releaseMemory(frame.buffer);
  return frame.buffer;
}

/** Overwrites every free slab that a large batch could use. */
function overwriteFreeSlabs({ disk }: TestStore): void {
  for (let i = 0; i < 8; i++) disk.allocate(LARGE_BYTES).fill(0xff);
}

function damageOf(batches: readonly Batch[]): (string | null)[] {
  return batches.map(({ meta, bytes }) => findDamage(Buffer.from(bytes), meta.baseOffset));
}

test.each([
  { sizeBytes: LARGE_BYTES, perCommit: 1, slabsMax: 6 },
  { sizeBytes: 50_000, perCommit: 8, slabsMax: 4 },
])("L100 batches of $sizeBytes bytes cycle through a few slabs", async ({ sizeBytes, perCommit, slabsMax }) => {
  const store = await open({ durability: "os", tailBytesMax: MEBIBYTE });
  const log = store.store.create(descriptor());
  const slabs = new Set<ArrayBufferLike>();
  for (let commit = 0; commit < 20; commit++) {
    for (let i = 0; i < perCommit; i++) slabs.add(appendFrame(store, log, sizeBytes));
    await store.commit();
  }
  expect(slabs.size).toBeLessThanOrEqual(slabsMax);
  expect(await store.offsets(descriptor())).toEqual(Array.from({ length: 20 * perCommit }, (_, at) => at));
});

test.each([
  { reader: "has not released them yet", holds: new MemoryHolds() },
  { reader: "never releases them", holds: undefined },
])("L100 evicted batches stay intact for a reader that $reader", async ({ holds }) => {
  const store = await open({ durability: "os" });
  const log = store.store.create(descriptor());
  const slab = appendFrame(store, log, LARGE_BYTES);
  const read = log.readTail({ from: Offset(0), upTo: Offset(1), maxBytes: 1, holds });
  await store.commit();
  expect(log.readTail({ from: Offset(0), upTo: Offset(1), maxBytes: 1 }).kind).toBe("cold");
  overwriteFreeSlabs(store);
  expect(read.kind === "batches" && damageOf(read.batches)).toEqual([null]);
  holds?.release();
  expect(store.disk.allocate(LARGE_BYTES).buffer === slab).toBe(holds !== undefined);
});

test("L100 a truncated batch is not reused while its write is queued", async () => {
  const store = await open({ durability: "os" });
  const log = store.store.create(descriptor());
  const slab = appendFrame(store, log, LARGE_BYTES);
  log.truncateTo(Offset(0));
  store.store.submitWrites();
  expect(store.disk.allocate(LARGE_BYTES).buffer === slab).toBe(false);
  await store.commit();
  expect(store.disk.allocate(LARGE_BYTES).buffer === slab).toBe(true);
});

test.each([
  { sizeBytes: 100_000, buffers: 3 },
  { sizeBytes: 1000, buffers: 1 },
])("L100 a cold read of $sizeBytes-byte batches is freed by its release", async ({ sizeBytes, buffers }) => {
  const store = await open({ durability: "os" });
  await store.append(descriptor(), ...[0, 1, 2, 3].map((baseOffset) => makeBatch({ baseOffset, sizeBytes })));
  const holds = new MemoryHolds();
  const spec = { from: Offset(0), upTo: Offset(4), maxBytes: 3.5 * sizeBytes, holds };
  const read = await store.query((id) => store.store.logs.get(descriptor().key)!.readCold(id, spec));
  const batches = read.type === "read" ? read.batches : [];
  expect(damageOf(batches)).toEqual([null, null, null]);
  expect(new Set(batches.map(({ bytes }) => bytes.buffer)).size).toBe(buffers);
  holds.release();
  expect(batches.map(({ bytes }) => bytes.length)).toEqual([0, 0, 0]);
});

test("a slab is not reused while views are still cut from it", () => {
  const slabs = new Slabs();
  const { buffer } = slabs.allocate(100);
  releaseMemory(buffer);
  expect(slabs.allocate(MEBIBYTE).buffer === buffer).toBe(false);
});

test("the pool keeps a bounded amount of free memory", () => {
  const pool = new SlabPool();
  for (let round = 0; round < 2; round++) {
    pool.takeAllocatedBytes();
    const holds = new MemoryHolds();
    for (let i = 0; i < 40; i++) holds.add(pool.take(MEBIBYTE));
    holds.release();
  }
  expect(pool.takeAllocatedBytes()).toBe(16 * MEBIBYTE);
});
