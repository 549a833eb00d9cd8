import { releaseMemory, retainMemory } from "@vitrine/core";
import { expect, test } from "vitest";
import { KIB, MIB } from "../../../test/sqlite/local-storage.ts";
import { SlabPool } from "./slab-pool.ts";
import { Slabs } from "./slabs.ts";

function release(slab: SharedArrayBuffer): SharedArrayBuffer {
  retainMemory(slab);
  releaseMemory(slab);
  return slab;
}

test.each([
  [384, 256 * KIB - 1, 256],
  [384, 256 * KIB, 0],
  [384, 384 * KIB + 1, 512],
  [128, 1, 0],
])("with a free slab of %d KiB, a request for %d bytes allocates %d KiB", (freeKib, sizeBytes, newKib) => {
  const pool = new SlabPool();
  const free = release(pool.take(freeKib * KIB));
  pool.takeAllocatedBytes();
  expect(pool.take(sizeBytes) === free).toBe(newKib === 0);
  expect([pool.takeAllocatedBytes() / KIB, pool.freeBytes / KIB]).toEqual([newKib, newKib === 0 ? 0 : freeKib]);
});

test("the newest 24 MiB of free slabs are kept, and reused newest first", () => {
  const pool = new SlabPool();
  const slabs = [0, 1, 2].map(() => pool.take(12 * MIB)).map(release);
  expect(slabs.map(() => slabs.indexOf(pool.take(12 * MIB)))).toEqual([2, 1, -1]);
});

test("views of up to a quarter fill a slab exactly, which is reused once they are released", () => {
  const slabs = new Slabs();
  const views = [0, 1, 2, 3].map(() => slabs.allocate(MIB / 4));
  for (const { buffer } of views) releaseMemory(buffer);
  expect([slabs.takeAllocatedBytes(), slabs.freeBytes]).toEqual([MIB, 0]);
  expect(slabs.allocate(MIB / 4 + 1).buffer.byteLength).toBe(384 * KIB);
  releaseMemory(slabs.allocate(MIB / 2).buffer);
  expect([slabs.allocate(1).buffer === views[0]!.buffer, slabs.freeBytes]).toEqual([true, MIB / 2]);
  const parts = [MIB, MIB - 1].map((length) => new Uint8Array(new SharedArrayBuffer(4 * MIB), 0, length));
  expect(parts.map((part) => slabs.adopt(part) === part)).toEqual([true, false]);
});
