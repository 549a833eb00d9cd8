import { expect, test, vi } from "vitest";
import { useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { FileAccess } from "./file-access.ts";

/** Two sides in one thread, on a fake clock. Nothing ends a wait early, so each takes its whole timeout. */
function sides() {
  useFakeClock();
  const waitsMs: number[] = [];
  vi.spyOn(Atomics, "wait").mockImplementation((array, index, value, ms) => {
    if (array[index] !== value) return "not-equal";
    waitsMs.push(ms!);
    vi.advanceTimersByTime(ms!);
    return "timed-out";
  });
  const writer = new FileAccess();
  return { writer, reader: new FileAccess(writer.memory), waitsMs };
}

test("a side that has finished or failed blocks nothing, and its last member wakes the other side", () => {
  const { writer, reader, waitsMs } = sides();
  const notify = vi.spyOn(Atomics, "notify");
  expect(reader.read(() => [reader.read(() => "read"), notify.mock.calls.length])).toEqual(["read", 0]);
  expect(() => writer.commit(() => JSON.parse(""))).toThrow(SyntaxError);
  expect(() => reader.read(() => JSON.parse(""))).toThrow(SyntaxError);
  expect([writer.commit(() => "committed"), waitsMs, notify.mock.calls.length]).toEqual(["committed", [], 4]);
});

test("a read waits for a commit for at most 100 ms", () => {
  const { writer, reader, waitsMs } = sides();
  writer.commit(() => reader.read(() => {}));
  expect(waitsMs).toEqual([100]);
});

test("a reader that does not finish delays only one commit, and later readers still count", () => {
  const { writer, reader, waitsMs } = sides();
  for (let round = 0; round < 2; round++) {
    reader.read(() => [writer.commit(() => 1), writer.commit(() => 2)]);
    expect(waitsMs.splice(0)).toEqual([100]);
  }
});
