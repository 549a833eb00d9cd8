/** CN32a: what becomes of the records that the thread has been sent for its next `put`. */
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { decodeTransferred, type EncodedRecords } from "../thread/record-transfer.ts";
import type { ReadRecord, SinkConsumer } from "./sink-consumer.ts";
import { SinkLoop } from "./sink-loop.ts";
import type { TaskRuntime } from "./task-host.ts";

/** Each fetch lists the partitions of its records. A record's offset is its place in all fetches. */
function start(fetches: (readonly number[] | Error)[]) {
  const stopping = new AbortController();
  const gone = new Set<number>();
  const seen = { staged: [] as number[], puts: [] as number[][], committable: [] as number[], isPaused: false };
  let put = Promise.withResolvers<void>();
  let offset = 0;
  const nothing = { topic: "t", timestampMs: 0, key: null, value: null, headers: [] };
  const consumer = {
    ended: null,
    lastError: null,
    revoking: [],
    takeLost: () => [],
    takeOpened: () => [],
    uncommitted: () => [],
    interrupt: () => undefined,
    withoutGone: (records: readonly ReadRecord[]) => records.filter(({ partition }) => !gone.has(partition)),
    put: (lasts: readonly ReadRecord[]) => seen.committable.push(...lasts.map((last) => last.offset)),
    async read() {
      gone.clear();
      const next = fetches.shift();
      if (next instanceof Error) throw next;
      const records = next?.map((partition) => ({ ...nothing, partition, offset: offset++ }));
      return records ? { records, topicIds: new Map(), lag: fetches.length } : null;
    },
  };
  const call = async (name: string, [encoded]: [EncodedRecords]) => {
    if (name === "stage") seen.staged = decodeTransferred(encoded).map((record) => record.offset);
    if (name !== "put") return;
    seen.puts.push(seen.staged);
    await (put = Promise.withResolvers()).promise;
  };
  const sink = { topics: ["t"], "topics.regex": "", "consumer.override.max.poll.records": 2 };
  const runtime = {
    host: { engine: { onMetadata: () => () => undefined, topic() {} }, sawTopic() {} },
    spec: { connector: "c", settings: new Map(), framework: { sink } },
    thread: { calls: { call } },
    counters: {},
    stopping: stopping.signal,
    isPaused: () => seen.isPaused,
    nextChange: () => setImmediate(),
  } as unknown as TaskRuntime;
  const running = new SinkLoop(runtime, () => consumer as unknown as SinkConsumer).run();
  return {
    seen,
    gone,
    running,
    untilStaged: (...offsets: number[]) => vi.waitFor(() => expect(seen.staged).toEqual(offsets), { timeout: 60_000 }),
    async endPut(error?: Error) {
      if (error) put.reject(error);
      else put.resolve();
      await setImmediate();
    },
    stop() {
      stopping.abort();
      put.resolve();
      return running;
    },
  };
}

test("the records of a partition that moves are not delivered, whether staged, waiting or prefetched", async () => {
  const sink = start([[0, 0, 0, 1, 1, 1], [1, 0], [0]]);
  await sink.untilStaged(2, 3);
  sink.gone.add(1);
  await sink.endPut();
  await sink.endPut();
  await sink.untilStaged(8);
  await sink.stop();
  expect(sink.seen.puts).toEqual([[0, 1], [2], [7]]);
});

test("staged records wait during a pause", async () => {
  const sink = start([[0, 0], [0]]);
  await sink.untilStaged(2);
  sink.seen.isPaused = true;
  await sink.endPut();
  expect(sink.seen).toMatchObject({ puts: [[0, 1]], committable: [1] });
  sink.seen.isPaused = false;
  await setImmediate();
  await sink.stop();
  expect(sink.seen).toMatchObject({ puts: [[0, 1], [2]], committable: [1, 2] });
});

test("after a put has failed, nothing is delivered or can be committed", async () => {
  const sink = start([[0, 0, 0, 0]]);
  await sink.untilStaged(2, 3);
  await Promise.all([expect(sink.running).rejects.toThrow("rejected"), sink.endPut(new Error("rejected"))]);
  expect(sink.seen).toMatchObject({ puts: [[0, 1]], committable: [] });
});

test("a prefetch that fails ends the task only after the running put", async () => {
  const sink = start([[0, 0], new Error("unreadable")]);
  await sink.untilStaged(0, 1);
  await setImmediate();
  await Promise.all([expect(sink.running).rejects.toThrow("unreadable"), sink.endPut()]);
  expect(sink.seen).toMatchObject({ puts: [[0, 1]], committable: [1] });
});
