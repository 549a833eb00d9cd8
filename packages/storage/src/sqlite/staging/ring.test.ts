import { expect, onTestFinished, test, vi } from "vitest";
import { MIB } from "../../../test/sqlite/local-storage.ts";
import { Ring } from "./ring.ts";

/** Publishes an entry of which only the length is written, and returns its start. */
function put(ring: Ring, length: number): number {
  const start = ring.reserve(length);
  ring.bytes.writeUInt32LE(length, start);
  ring.publish(start, length);
  return start;
}

test.each([
  [MIB, 2 * MIB],
  [2 * MIB, MIB],
])("with %d bytes staged and %d indexed, the lesser are reused (L94)", (staged, indexed) => {
  const ring = new Ring();
  expect([MIB, MIB, 2 * MIB].map((length) => put(ring, length))).toEqual([0, MIB, 2 * MIB]);
  ring.markStaged(staged, 0, 0);
  ring.markIndexed(indexed);
  expect([ring.unindexedBytes, ring.reserve(MIB + 4), put(ring, MIB)]).toEqual([4 * MIB - indexed, -1, 0]);
  expect([1, 4, 5].map((at) => ring.spanFrom(at * MIB))).toMatchObject([
    { start: MIB, end: 4 * MIB, next: 4 * MIB },
    { start: 0, end: MIB, next: 5 * MIB },
    null,
  ]);
});

test("an entry that does not fit at the end starts at the front, and the skipped bytes count as used", () => {
  const ring = new Ring();
  ring.bytes.fill(1);
  for (const length of [2 * MIB, MIB]) put(ring, length);
  ring.markStaged(2 * MIB, 0, 0);
  ring.markIndexed(2 * MIB);
  expect([ring.reserve(2 * MIB + 4), put(ring, 2 * MIB), ring.written]).toEqual([-1, 0, 6 * MIB]);
  expect([ring.awaitUnstaged(), ring.spanFrom(3 * MIB)]).toMatchObject([
    { start: 2 * MIB, end: 3 * MIB, next: 3 * MIB },
    { start: 0, end: 2 * MIB, next: 6 * MIB },
  ]);
  ring.stopCommitThread();
  expect(ring.awaitUnstaged()).toBeNull();
});

test("the commit thread waits while the ring is empty, and misses no entry that arrives just before", () => {
  const ring = new Ring();
  const results: boolean[] = [];
  const wait = vi.spyOn(Atomics, "wait").mockImplementation((array, index, value) => {
    put(ring, 32);
    results.push(array[index] !== value);
    return "not-equal";
  });
  onTestFinished(() => wait.mockRestore());
  expect([ring.awaitUnstaged()?.end, results]).toEqual([32, [true]]);
});
