import { expect, test } from "vitest";
import type { CallPort } from "./call-port.ts";
import { SourceSide } from "./source-side.ts";
import { TaskHealth } from "./task-health.ts";
import type { WorkerCalls } from "./thread-calls.ts";

/** Gives a checkpoint, then a record, and logs each call of `written`. */
const PLUGIN = `export default {
  name: "Queue", version: "1", type: "source", config: {},
  task() {
    const offset = { sourcePartition: {}, sourceOffset: {} };
    const polls = [[], [{ topic: "t", value: { value: "a" }, ...offset }]];
    let log;
    return {
      start: (context) => void (log = context.log),
      poll: async () => polls.shift(),
      checkpoint: () => offset,
      written: (records) => log("info", records.length + " written"),
    };
  },
};`;

test("CN31a a stored checkpoint is not reported as a written batch, which a source would acknowledge", async () => {
  const logged: unknown[] = [];
  const worker = {
    call: async (_name: string, [, message]: readonly unknown[]) => void logged.push(message),
  } as unknown as CallPort<WorkerCalls>;
  const { signal } = new AbortController();
  const text = { plugin: { name: "StringConverter", module: null }, settings: new Map<string, string>(), within: "" };
  const errors = { tolerate: false, retryTimeoutMs: Infinity, retryDelayMaxMs: 1, log: false };
  const side = await SourceSide.start(
    { worker, health: new TaskHealth(worker, 1), stopping: signal, ending: signal },
    {
      plugin: { name: "Queue", module: `data:text/javascript,${encodeURIComponent(PLUGIN)}` },
      settings: new Map(),
      connector: "queue",
      task: 0,
      own: {},
      pipeline: { key: text, value: text, header: text, transforms: [], errors },
    },
  );
  await side.poll();
  await side.poll();
  await side.written([{ partitions: Int32Array.of(), offsets: Float64Array.of() }]);
  expect(logged).toEqual([]);
  await side.written([{ partitions: Int32Array.of(0), offsets: Float64Array.of(0) }]);
  expect(logged).toEqual(["1 written"]);
});
