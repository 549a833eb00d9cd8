import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { expect, test } from "vitest";
import { ShortLivedGarbage } from "./shared-garbage.ts";

const MEBIBYTE = 1024 * 1024;

test("short-lived shared memory does not accumulate, even without other garbage", () => {
  const garbage = new ShortLivedGarbage();
  const beforeBytes = process.memoryUsage().arrayBuffers;
  let mostBytes = 0;
  for (let at = 0; at < 400; at++) {
    garbage.record(MEBIBYTE);
    new Uint8Array(new SharedArrayBuffer(MEBIBYTE)).fill(1, 0, 1);
    mostBytes = Math.max(mostBytes, process.memoryUsage().arrayBuffers - beforeBytes);
  }
  expect(mostBytes).toBeGreaterThan(MEBIBYTE);
  expect(mostBytes).toBeLessThan(64 * MEBIBYTE);
});

test("threads can run their first collection concurrently", async () => {
  for (let round = 0; round < 6; round++) {
    const gate = new Int32Array(new SharedArrayBuffer(4));
    const program = new URL("../../../test/sqlite/collecting-thread.ts", import.meta.url);
    const threads = Array.from({ length: 4 }, () => new Worker(program, { workerData: gate }));
    await Promise.all(threads.map((thread) => once(thread, "message")));
    const output = threads.map((thread) => once(thread, "message"));
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
    expect((await Promise.all(output)).flat()).toEqual(threads.map(() => "collected"));
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
});
