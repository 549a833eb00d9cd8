import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { numbers, useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { SILENT_THREAD } from "../../../test/sqlite/silent-thread.ts";
import type { ToReader } from "../transfer/messages.ts";
import { ReadThreads } from "./read-threads.ts";

function pool() {
  useFakeClock();
  const threads = new ReadThreads({
    count: 2,
    entry: SILENT_THREAD,
    name: "test",
    fileAccess: new SharedArrayBuffer(8),
    onResponse: () => {},
    onExit: () => {},
  });
  onTestFinished(() => threads.close());
  const workers: Worker[] = [];
  /** Returns the number of the thread that got the request. */
  const send = (type: ToReader["type"], response?: object) => {
    const { worker } = threads.send({ type } as ToReader)!;
    if (!workers.includes(worker)) workers.push(worker);
    if (response) worker.emit("message", response);
    return workers.indexOf(worker);
  };
  return { threads, workers, send };
}

test("background work shares one thread, and clients get the least busy of all", async () => {
  const { threads, workers, send } = pool();
  const background = ["check", "check", "survey", "clean", "index-keys", "time-retention", "size-retention"] as const;
  for (const type of background) expect(send(type)).toBe(0);
  expect(numbers(0, 10).map(() => send("read"))).toEqual([1, 1, 1, 1, 1, 1, 1, 0, 1, 0]);
  await threads.close();
  expect(workers.map(({ threadId }) => threadId)).toEqual([-1, -1]);
});

test("a thread stops a minute after its last response, unless it has unfinished work", () => {
  const { threads, send } = pool();
  const filtered = (upTo: number) => ({ type: "cleaned", step: { kind: "filtered", upTo, end: 9 } });
  for (const [response, idleMs, thread] of [
    [{ type: "checked" }, 59_999, 0],
    [{ type: "checked" }, 59_999, 0],
    [{ type: "cleaned", step: { kind: "mapped" } }, 60_000, 0],
    [filtered(8), 60_000, 0],
    [filtered(9), 60_000, 0],
    [{ type: "keys-indexed", isDone: false }, 60_000, 1],
    [{ type: "keys-indexed", isDone: true }, 60_000, 1],
  ] as const) {
    expect(send("check", response)).toBe(thread);
    vi.advanceTimersByTime(idleMs);
  }
  expect(send("check")).toBe(2);
  threads.stopIdle();
  expect(send("check")).toBe(2);
});
