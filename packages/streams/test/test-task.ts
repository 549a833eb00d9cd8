/** Runs a topology's first sub-topology as a task whose input, lag, clock and commits the test controls. */
import type { ProcessingConfig, RecordError } from "../src/api/errors.ts";
import { fromBinaryString } from "../src/serdes/binary-string.ts";
import { MemoryStorage } from "../src/stores/memory-storage.ts";
import type { Topology } from "../src/topology.ts";
import type { TaskStorage } from "../src/core/state.ts";
import { Task, type TaskProgress } from "../src/core/task.ts";
import { graphOf } from "../src/core/topology-registry.ts";

interface Start {
  readonly storage?: TaskStorage;
  readonly progress?: TaskProgress;
  readonly isTurnOver?: () => boolean;
}

/** Keys are strings, values are JSON, and all inputs are partition 3. */
export function startTask(topology: Topology, config: ProcessingConfig = {}, start: Start = {}) {
  const { storage = new MemoryStorage(), progress = null } = start;
  const subtopology = graphOf(topology).plan("app").subtopologies[0]!;
  const clock = { nowMs: 0, lagCheckedMs: Infinity };
  const lags = new Map<string, number | null>();
  const skipped: RecordError[] = [];
  const sent: string[] = [];
  const text = (bytes: Uint8Array | string | null) =>
    bytes === null ? null : new TextDecoder().decode(fromBinaryString(bytes));
  const task = new Task("0_3", subtopology, {
    applicationId: "app",
    config,
    storage,
    cacheBudget: { maxBytes: 1 << 20, usedBytes: 0, cacheCount: 0 },
    nowMs: () => clock.nowMs,
    send: (topic, _choice, { key, value }) => void sent.push(`${topic} ${text(key)}=${text(value)}`),
    sendChangelog: () => undefined,
    lag: (topic) => (lags.has(topic) ? lags.get(topic)! : 0),
    lagCheckedMs: () => clock.lagCheckedMs,
    globalStore: () => undefined,
    isTurnOver: start.isTurnOver ?? (() => false),
    wake: () => undefined,
    onSkipped: (error) => void skipped.push(error),
  });
  const inputs = subtopology.sourceTopics.map((topic) => ({ topic, partition: 3 }));
  task.start(inputs, progress);
  const add = (topic: string, key: string, json: string, timestampMs = 0) => {
    const queue = task.inputs.find((input) => input.topic === topic)!;
    const offset = (queue.position ?? 0) + queue.size;
    const encoder = new TextEncoder();
    queue.add(
      [{ key: encoder.encode(key), value: encoder.encode(json), timestampMs, headers: [], offset }],
      offset + 1,
    );
  };
  return { task, storage, clock, lags, skipped, add, takeSent: () => sent.splice(0) };
}
