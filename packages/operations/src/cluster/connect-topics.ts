/**
 * Recognizes the internal topics of Kafka Connect workers, Vitrine's and Apache Kafka's alike. Users choose their
 * names, and Kafka does not record who uses a topic, so the records decide.
 */
import { fetchFromLeader, isBatchError, type LogRecord } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

const SAMPLE = { waitMs: 0, bytes: 64 * 1024, isolation: "uncommitted" } as const;
/** Per partition. After compaction, a log may begin with the tombstones of deleted connectors. */
const FETCHES_MAX = 16;
const UTF8 = new TextDecoder();

/** The keys of the config and status topics, each with a field of its value: applications use such keys too. */
const RECORD_KINDS: readonly (readonly [key: RegExp, field: string | null])[] = [
  [/^session-key$/, "creation-timestamp"],
  [/^(?:connector-.|task-.+-\d+$)/s, "properties"],
  [/^target-state-./s, "state"],
  [/^commit-./s, "tasks"],
  [/^tasks-fencing-./s, "task-count"],
  [/^restart-connector-./s, "include-tasks"],
  [/^restart-task-.+-\d+$/s, null],
  [/^logger-cluster-./s, "level"],
  [/^status-(?:connector|task)-./s, "worker_id"],
  [/^status-topic-.+:connector-./s, "topic"],
];

export interface TopicLog extends TopicInfo {
  /** By partition. */
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

/** Judges by the first record that has a value. Returns null if a leader did not respond. */
export async function isConnectTopic(
  engine: Engine,
  { name, config, starts, ends }: TopicLog,
): Promise<boolean | null> {
  // Workers require this policy.
  if (config.get("cleanup.policy") !== "compact") return false;
  for (const [partition, start] of starts.entries())
    for (let offset = start, fetches = 0; offset < (ends[partition] ?? 0) && fetches < FETCHES_MAX; fetches++) {
      const topic = engine.topic(name);
      if (topic === undefined) return false;
      const leader = topic.partitions[partition]?.leader ?? -1;
      const positions = new Map([[partition, { offset, epoch: -1 }]]);
      const outcome = await fetchFromLeader(engine, { ...SAMPLE, topic, leader, positions });
      const chunk = outcome.ok ? outcome.chunks[0] : undefined;
      if (chunk === undefined) return null;
      // Retention may have moved the start, and a clear must also work on unreadable records.
      if (chunk.error === "OFFSET_OUT_OF_RANGE" || isBatchError(chunk.error)) break;
      if (chunk.error !== "NONE") return null;
      const record = chunk.records.find(({ value }) => value !== null);
      if (record !== undefined) return isConnectRecord(record);
      offset = chunk.next.offset;
    }
  return false;
}

function isConnectRecord(record: LogRecord): boolean {
  const [key, value] = [textOf(record.key), parsed(textOf(record.value))];
  if (!isObject(value)) return false;
  if (isOffsetKey(parsed(key))) return true;
  return RECORD_KINDS.some(([pattern, field]) => pattern.test(key) && (field === null || Object.hasOwn(value, field)));
}

/** A connector's name and a source partition: `["lines",{"filename":"a.txt"}]`. */
function isOffsetKey(key: unknown): boolean {
  return Array.isArray(key) && key.length === 2 && typeof key[0] === "string" && (key[1] === null || isObject(key[1]));
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? "" : UTF8.decode(bytes);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
