import { expect, onTestFinished, test, vi } from "vitest";
import type { Position } from "../plugin/record.ts";
import { KafkaError } from "@vitrine/kafka-client";
import { encodeForTransfer } from "../thread/record-transfer.ts";
import type { SourceBatch } from "../thread/thread-calls.ts";
import { runSource } from "./source-loop.ts";
import { SourceWriter } from "./source-writer.ts";
import type { TaskRuntime } from "./task-host.ts";

test("CN31 an offset whose write failed is not stored after a newer one", async () => {
  vi.useFakeTimers();
  const stopping = new AbortController();
  const stored: Position[] = [];
  const outage = Promise.withResolvers<void>();
  let writes = 0;
  let poll = Promise.withResolvers<SourceBatch | null>();
  const runtime = {
    host: {
      flushEveryMs: 1_000,
      graceMs: 5_000,
      transactions: null,
      untilOffsetsRead: async () => undefined,
      async storeOffsets(_connector: string, offsets: SourceBatch["offsets"]) {
        if (writes++ === 0) await outage.promise;
        stored.push(offsets[0]![1]);
      },
    },
    spec: { framework: { source: {}, pipeline: { errors: {} } } },
    thread: {
      ended: Promise.withResolvers().promise,
      calls: { call: async (name: string) => (name === "poll" ? (poll = Promise.withResolvers()).promise : false) },
    },
    counters: {},
    stopping: stopping.signal,
    isPaused: () => false,
    onChange: () => () => undefined,
    nextChange: async () => undefined,
  } as unknown as TaskRuntime;
  try {
    const running = runSource(runtime);
    for (const at of [1, 2]) {
      await vi.advanceTimersByTimeAsync(2_000);
      poll.resolve({ encoded: encodeForTransfer([]), offsets: [[{ file: "a" }, { at }]], read: 0 });
    }
    await vi.advanceTimersByTimeAsync(2_000);
    outage.reject(new KafkaError({ retriable: true, message: "timed out" } as KafkaError["failure"]));
    await vi.advanceTimersByTimeAsync(2_000);
    stopping.abort();
    poll.resolve(null);
    await running;
  } finally {
    vi.useRealTimers();
  }
  expect(stored).toEqual([{ at: 2 }]);
});

test("CN31 one full queue is polled during each write, and a failed write ends the wait for room", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const writes: PromiseWithResolvers<void>[] = [];
  using write = vi.spyOn(SourceWriter.prototype, "write");
  write.mockImplementation(async () => {
    writes.push(Promise.withResolvers());
    await writes.at(-1)!.promise;
    return { partitions: new Int32Array(), offsets: new Float64Array() };
  });
  const full: SourceBatch = {
    encoded: { ...encodeForTransfer([]), sizeBytes: 5 << 20 },
    offsets: [],
    read: 0,
  };
  let polls = 0;
  const runtime = {
    host: { flushEveryMs: 1_000, transactions: null, untilOffsetsRead: async () => undefined },
    spec: { framework: { source: {}, pipeline: { errors: {} } } },
    thread: {
      ended: Promise.withResolvers().promise,
      calls: { call: async (name: string) => name === "poll" && ++polls <= 10 && full },
    },
    counters: {},
    stopping: new AbortController().signal,
    isPaused: () => false,
    onChange: () => () => undefined,
  } as unknown as TaskRuntime;
  const failure = runSource(runtime).catch((error: Error) => error.message);
  await vi.advanceTimersByTimeAsync(0);
  expect([writes.length, polls]).toEqual([1, 2]);
  writes[0]!.resolve();
  await vi.advanceTimersByTimeAsync(0);
  expect([writes.length, polls]).toEqual([2, 3]);
  writes[1]!.reject(new Error("rejected"));
  expect([await failure, writes.length, polls]).toEqual(["rejected", 2, 3]);
});
