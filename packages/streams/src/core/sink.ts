import { partitionOfKey, type RecordBytes } from "@vitrine/protocol";
import { NO_HEADERS, type StreamRecord } from "../api/record.ts";
import type { Serde } from "../api/serde.ts";
import { fromBinaryString } from "../serdes/binary-string.ts";
import { syncSerdeResult } from "../serdes/sync-serde.ts";
import type { SinkPlan } from "./plan.ts";
import type { PartitionChoice, TaskHost } from "./task-host.ts";
import type { TaskState } from "./task-state.ts";
import { writtenKey } from "../watermarks/marks.ts";

/** Serializes records and passes them to the host. */
export class Sink {
  readonly #plan: SinkPlan;
  readonly #host: TaskHost;
  readonly #task: TaskState;
  readonly #writtenKey: string;
  readonly #isFollowed: boolean;
  /** The timestamps of its last two records. */
  #lastMs: number;
  #previousMs: number;

  constructor(plan: SinkPlan, task: TaskState) {
    this.#plan = plan;
    this.#host = task.host;
    this.#task = task;
    this.#writtenKey = writtenKey(plan.name);
    this.#isFollowed = typeof plan.topic === "string" && task.host.timing?.isFollowed(plan.topic) === true;
    this.#lastMs = this.#previousMs = task.metadata.get(this.#writtenKey) ?? -1;
  }

  /** SM2. */
  publishTime(): void {
    if (this.#isFollowed) this.#task.metadata.set(this.#writtenKey, Math.min(this.#lastMs, this.#previousMs));
  }

  process(record: StreamRecord<unknown, unknown>): void {
    const plan = this.#plan;
    const topic = typeof plan.topic === "string" ? plan.topic : plan.topic(record.key, record.value, record);
    const key = serialize(plan.key, record.key, topic, true);
    const value = serialize(plan.value, record.value, topic, false);
    const { timestampMs, headers } = record;
    this.#host.send(topic, this.#choice(topic, record, key), { key, value, timestampMs, headers });
    if (this.#task.clock.isFuture(timestampMs)) return;
    this.#previousMs = this.#lastMs;
    this.#lastMs = timestampMs;
  }

  #choice(topic: string, record: StreamRecord<unknown, unknown>, key: RecordBytes | null): PartitionChoice | null {
    const { partitioner, key: serde } = this.#plan;
    if (partitioner !== null)
      return (count) => {
        const chosen = partitioner(topic, record.key, record.value, count) ?? null;
        const partitions = typeof chosen === "number" ? [chosen] : chosen;
        for (const partition of partitions ?? [])
          if (!Number.isInteger(partition) || partition < 0 || partition >= count)
            throw new RangeError(`the partitioner returned ${partition}, but topic ${topic} has ${count} partitions`);
        return partitions;
      };
    if (key === null || serde.partitionKey === undefined) return null;
    const hashed = serde.partitionKey(fromBinaryString(key));
    return (count) => [partitionOfKey(hashed, count)];
  }
}

function serialize(serde: Serde<unknown>, value: unknown, topic: string, isKey: boolean): RecordBytes | null {
  if (value === null || value === undefined) return null;
  if (serde.toBinaryString !== undefined) return serde.toBinaryString(value);
  return syncSerdeResult(serde.serialize(value, { topic, isKey, headers: NO_HEADERS }), topic);
}
