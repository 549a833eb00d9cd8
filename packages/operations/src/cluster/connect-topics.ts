/**
 * Recognizes the internal topics of Kafka Connect workers, Vitrine's and Apache Kafka's alike. Users choose their
 * names, and Kafka does not record who uses a topic, so the records decide.
 */
import { fetchFromLeader, isBatchError, type LogRecord } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

/** Most topics show in their first fetch that they are an application's. */
const FIRST_FETCH_BYTES = 64 * 1024;
const FETCH_BYTES = 1024 * 1024;
/** Per partition. */
const FETCHES_MAX = 64;
const UTF8 = new TextDecoder();

/** The keys of the config topic, each with a field of its value: applications use such keys too. */
const CONFIG_RECORDS: readonly (readonly [key: RegExp, field: string | null])[] = [
  [/^session-key$/, "creation-timestamp"],
  [/^(?:connector-.|task-.+-\d+$)/s, "properties"],
  [/^target-state-./s, "state"],
  [/^commit-./s, "tasks"],
  [/^tasks-fencing-./s, "task-count"],
  [/^restart-connector-./s, "include-tasks"],
  [/^restart-task-.+-\d+$/s, null],
  [/^logger-cluster-./s, "level"],
];

export interface TopicLog extends TopicInfo {
  /** By partition. */
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

/** `isConfig`: it is a config topic, with these connectors. Otherwise it looks like their offsets or statuses. */
export interface ConnectEvidence {
  readonly isConfig: boolean;
  readonly connectors: ReadonlySet<string>;
}

const NO_EVIDENCE: ConnectEvidence = { isConfig: false, connectors: new Set() };

/** Workers require this policy. */
export function isCompacted({ config }: TopicInfo): boolean {
  return config.get("cleanup.policy") === "compact";
}

/** Whether a topic is Connect's, given the evidence of all topics. Any application could have keys like offsets'. */
export function isConnectTopic({ isConfig, connectors }: ConnectEvidence, all: readonly ConnectEvidence[]): boolean {
  return isConfig || all.some((other) => other.isConfig && !other.connectors.isDisjointFrom(connectors));
}

/** Reads on only if the first value could be Connect's. Returns null if a leader did not respond. */
export async function readConnectEvidence(engine: Engine, log: TopicLog): Promise<ConnectEvidence | null> {
  if (!isCompacted(log)) return NO_EVIDENCE;
  const [configured, mentioned] = [new Set<string>(), new Set<string>()];
  let [isFirst, hasSessionKey] = [true, false];
  for await (const record of recordsOf(engine, log)) {
    if (record === null) return null;
    if (record.value === null) continue;
    const [key, value] = [textOf(record.key), parsed(textOf(record.value))];
    const connector = isObject(value) ? mentionedConnector(key, value) : undefined;
    if (isFirst && connector === undefined && !isConfigRecord(key, value)) return NO_EVIDENCE;
    isFirst = false;
    if (!isObject(value)) continue;
    if (connector !== undefined) mentioned.add(connector);
    const name = configuredConnector(key, value);
    if (name !== undefined) configured.add(name);
    // All that a Java worker without connectors has written.
    hasSessionKey ||=
      key === "session-key" && ["key", "algorithm", "creation-timestamp"].every((field) => Object.hasOwn(value, field));
  }
  const isConfig = hasSessionKey || configured.size > 0;
  return { isConfig, connectors: isConfig ? configured : mentioned };
}

/** Yields null if a leader did not respond. */
async function* recordsOf(engine: Engine, { name, starts, ends }: TopicLog): AsyncGenerator<LogRecord | null> {
  for (const [partition, start] of starts.entries())
    for (let offset = start, fetches = 0; offset < (ends[partition] ?? 0) && fetches < FETCHES_MAX; fetches++) {
      const topic = engine.topic(name);
      if (topic === undefined) return;
      const leader = topic.partitions[partition]?.leader ?? -1;
      const positions = new Map([[partition, { offset, epoch: -1 }]]);
      const bytes = fetches === 0 ? FIRST_FETCH_BYTES : FETCH_BYTES;
      const request = { waitMs: 0, bytes, isolation: "uncommitted", topic, leader, positions } as const;
      const outcome = await fetchFromLeader(engine, request);
      const chunk = outcome.ok ? outcome.chunks[0] : undefined;
      if (chunk === undefined) return yield null;
      // Retention may have moved the start, and a clear must also work on unreadable records.
      if (chunk.error === "OFFSET_OUT_OF_RANGE" || isBatchError(chunk.error)) break;
      if (chunk.error !== "NONE") return yield null;
      yield* chunk.records;
      offset = chunk.next.offset;
    }
}

function isConfigRecord(key: string, value: unknown): boolean {
  return (
    isObject(value) &&
    CONFIG_RECORDS.some(([keys, field]) => keys.test(key) && (field === null || Object.hasOwn(value, field)))
  );
}

function configuredConnector(key: string, { properties }: Record<string, unknown>): string | undefined {
  if (!isObject(properties)) return undefined;
  if ("connector.class" in properties && /^connector-./s.test(key)) return key.slice("connector-".length);
  return "task.class" in properties ? /^task-(.+)-\d+$/s.exec(key)?.[1] : undefined;
}

/** The connector of a status, or of an offset, whose key is like `["lines",{"filename":"a.txt"}]`. */
function mentionedConnector(key: string, value: Record<string, unknown>): string | undefined {
  const [, own, ofTask, ofTopic] =
    /^status-(?:connector-(.+)|task-(.+)-\d+|topic-.+?:connector-(.+))$/s.exec(key) ?? [];
  if ((own ?? ofTask) !== undefined) return "worker_id" in value ? (own ?? ofTask) : undefined;
  if (ofTopic !== undefined) return "topic" in value ? ofTopic : undefined;
  const parts = parsed(key);
  if (!Array.isArray(parts) || parts.length !== 2) return undefined;
  return typeof parts[0] === "string" && (parts[1] === null || isObject(parts[1])) ? parts[0] : undefined;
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

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
