import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { expect, test } from "vitest";
import { PassingGarbage } from "./shared-garbage.ts";

const MEBIBYTE = 1024 * 1024;

test("shared memory that is let go at once does not pile up, although nothing else is collected", () => {
  const garbage = new PassingGarbage();
  const beforeBytes = process.memoryUsage().arrayBuffers;
  let mostBytes = 0;
  for (let at = 0; at < 400; at++) {
    garbage.note(MEBIBYTE);
    new Uint8Array(new SharedArrayBuffer(MEBIBYTE)).fill(1, 0, 1);
    mostBytes = Math.max(mostBytes, process.memoryUsage().arrayBuffers - beforeBytes);
  }
  expect(mostBytes).toBeGreaterThan(MEBIBYTE);
  expect(mostBytes).toBeLessThan(64 * MEBIBYTE);
});

test("threads that collect for the first time at the same moment do not fail each other", async () => {
  for (let round = 0; round < 6; round++) {
    const gate = new Int32Array(new SharedArrayBuffer(4));
    const program = new URL("../../test/collecting-thread.ts", import.meta.url);
    const threads = Array.from({ length: 4 }, () => new Worker(program, { workerData: gate }));
    await Promise.all(threads.map((thread) => once(thread, "message")));
    const said = threads.map((thread) => once(thread, "message"));
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
    expect((await Promise.all(said)).flat()).toEqual(threads.map(() => "collected"));
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
});
