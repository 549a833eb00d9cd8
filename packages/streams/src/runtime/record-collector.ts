/** Collects the output of all tasks by partition, and rejects the records that a broker would (SU10, SU11). */
import { errorMessageOf, LruMap } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, checkName, type Failure, maxMessageBytesOf, untilMetadata } from "@vitrine/kafka-client";
import { partitionOfBytes, sizeOfBytes } from "@vitrine/protocol";
import { RetriableError, StreamsError } from "../api/errors.ts";
import type { OutputRecord, PartitionChoice } from "../core/task-host.ts";
import { BrokerRejections } from "./broker-rejections.ts";

/** A batch header, and the most that a record and a header need besides their contents. */
const BATCH_OVERHEAD_BYTES = 61 + 20;
const HEADER_OVERHEAD_BYTES = 6;
const NEW_TOPIC_TIMEOUT_MS = 5_000;
const UNAVAILABLE_TOPICS_MAX = 1_000;

/** The records for one partition that the producer does not have yet. */
export interface PartitionBuffer {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly bytesMax: number;
  records: OutputRecord[];
  /** After the last record that was acknowledged, or restored from a changelog; null before the first. */
  nextOffset: number | null;
}

interface Route {
  readonly buffers: readonly PartitionBuffer[];
  readonly needsKey: boolean;
  /** The partition of records without a key, until the next `take`. */
  sticky: number;
}

export class RecordCollector {
  /** The size of the collected records. */
  bytes = 0;
  readonly #engine: Engine;
  readonly #allowsAutoCreation: boolean;
  readonly #routes = new Map<string, Route>();
  #filled: PartitionBuffer[] = [];
  /** Records for topics that have to be looked up first. */
  readonly #held = new Map<string, [PartitionChoice | null, OutputRecord][]>();
  /** Why a lookup failed, by topic. */
  readonly #unavailable = new LruMap<string, string>(UNAVAILABLE_TOPICS_MAX);
  /** By topic. */
  readonly #rejections = new Map<string, BrokerRejections>();
  readonly #deadLetterTopic: string;
  /** Read once per `take`, because the clock is slow compared with a record. */
  #nowMs: number | null = null;

  constructor(engine: Engine, allowsAutoCreation: boolean, deadLetterTopic: string) {
    this.#deadLetterTopic = deadLetterTopic;
    this.#engine = engine;
    this.#allowsAutoCreation = allowsAutoCreation;
  }

  get needsLookup(): boolean {
    return this.#held.size > 0;
  }

  /** Whether the topic rejects this timestamp now, but accepted it when the clock showed `reachedMs` (SU23). */
  noLongerAccepts(topic: string, timestampMs: number, reachedMs: number): boolean {
    const nowMs = (this.#nowMs ??= Date.now());
    if (timestampMs <= nowMs) return false;
    const info = this.#engine.topic(topic);
    if (info?.config.get("message.timestamp.type") === "LogAppendTime") return false;
    const limitMs = this.#rejections.get(topic)?.aheadMaxMs ?? Infinity;
    const acceptedFromMs = timestampMs - Math.min(limitMs, info?.timestampAfterMaxMs ?? Infinity);
    return nowMs < acceptedFromMs && acceptedFromMs <= reachedMs;
  }

  /** Throws if the record cannot be produced. */
  send(topic: string, choice: PartitionChoice | null, record: OutputRecord): void {
    const route = this.#routes.get(topic) ?? this.#newRoute(topic);
    if (route === null) {
      this.bytes += sizeOf(record);
      this.#held.get(topic)!.push([choice, record]);
      return;
    }
    const { buffers } = route;
    const { key } = record;
    if (key === null && route.needsKey) throw new TypeError(`topic ${topic} is compacted, so its records need a key`);
    const chosen = choice === null ? null : choice(buffers.length);
    if (chosen !== null) for (const partition of chosen) this.#append(buffers[partition]!, record);
    else this.#append(buffers[key === null ? route.sticky : partitionOfBytes(key, buffers.length)]!, record);
  }

  sendChangelog(buffer: PartitionBuffer, record: OutputRecord): void {
    try {
      this.#append(buffer, record);
    } catch (cause) {
      throw new StreamsError(`cannot write to a store's changelog: ${errorMessageOf(cause)}`);
    }
  }

  /** Returns the error with which to abort, so that the record fails in its operator in the next attempt (SU19). */
  onRejected(topic: string, record: OutputRecord, failure: Failure): StreamsError {
    const rejections = this.#rejections.getOrInsertComputed(topic, () => new BrokerRejections());
    const message = `the broker rejected a record for topic ${topic}: ${failure.message}`;
    if (rejections.add(record, sizeOf(record), failure, Date.now())) return new RetriableError(message);
    return new StreamsError(`${message}; no handler can skip it, because it differs in every attempt; filter it out`);
  }

  /** Looks up the topics of the held records, and lets the broker create them if it does that. */
  async lookUpTopics(): Promise<void> {
    await Promise.all(Array.from(this.#held.keys(), (topic) => this.#lookUp(topic)));
    const held = [...this.#held];
    this.#held.clear();
    try {
      for (const [topic, records] of held) for (const [choice, record] of records) this.send(topic, choice, record);
    } catch (cause) {
      // When the input is processed again, `send` throws at once, and the production handler sees the error.
      throw new RetriableError("a record for a new topic was rejected after its input was processed", { cause });
    }
  }

  /** Passes on and empties the buffers that have records. */
  take(consume: (buffer: PartitionBuffer, records: readonly OutputRecord[]) => void): void {
    this.#nowMs = null;
    const filled = this.#filled;
    if (filled.length === 0) return;
    this.#filled = [];
    this.bytes = 0;
    for (const buffer of filled) {
      const { records, topic } = buffer;
      buffer.records = [];
      consume(buffer, records);
      const route = this.#routes.get(topic.name);
      if (route !== undefined) route.sticky = Math.floor(Math.random() * route.buffers.length);
    }
  }

  /** Follows added partitions and changed configs. It has no effect while there are records, to keep their order. */
  followMetadata(): void {
    if (this.#filled.length > 0) return;
    for (const [name, { buffers }] of this.#routes)
      if (this.#engine.topic(name) !== buffers[0]!.topic) this.#routes.delete(name);
  }

  discard(): void {
    this.take(() => undefined);
    this.#held.clear();
    this.#routes.clear();
    this.bytes = 0;
  }

  #append(buffer: PartitionBuffer, record: OutputRecord): void {
    const bytes = sizeOf(record);
    if (bytes + BATCH_OVERHEAD_BYTES > buffer.bytesMax)
      throw new RangeError(
        `a record of ${bytes} bytes does not fit a batch of topic ${buffer.topic.name}; ` +
          `raise the topic's max.message.bytes above ${buffer.bytesMax}`,
      );
    const accepted = this.#rejections.size === 0 ? record : this.#acceptable(buffer.topic.name, record, bytes);
    this.bytes += bytes;
    if (buffer.records.push(accepted) === 1) this.#filled.push(buffer);
  }

  #acceptable(topic: string, record: OutputRecord, bytes: number): OutputRecord {
    const nowMs = Date.now();
    // A dead letter has its record's timestamp, which may be why that was rejected.
    const isDeadLetter = topic === this.#deadLetterTopic;
    const reasonFor = (candidate: OutputRecord) => this.#rejections.get(topic)?.reasonFor(candidate, bytes, nowMs);
    const isRestamped = isDeadLetter && (record.timestampMs > nowMs || reasonFor(record));
    const sent = isRestamped ? { ...record, timestampMs: nowMs } : record;
    const reason = reasonFor(sent);
    if (reason) throw new RangeError(`the broker rejects this record for topic ${topic}: ${reason}`);
    return sent;
  }

  /** Null if the topic's records must be held. */
  #newRoute(name: string): Route | null {
    if (this.#held.has(name)) return null;
    if (typeof name !== "string") throw new TypeError(`a topic name must be a string; got ${String(name)}`);
    checkName(name);
    const topic = this.#engine.topic(name);
    if (topic === undefined || topic.partitions.length === 0) {
      if (this.#unavailable.has(name)) throw new Error(this.#unavailable.get(name));
      this.#held.set(name, []);
      return null;
    }
    const buffers = topic.partitions.map(({ partition }) => newBuffer(topic, partition));
    const needsKey = topic.config.get("cleanup.policy")?.includes("compact") === true;
    const route = { buffers, needsKey, sticky: Math.floor(Math.random() * buffers.length) };
    this.#routes.set(name, route);
    this.#unavailable.delete(name);
    return route;
  }

  async #lookUp(name: string): Promise<void> {
    const engine = this.#engine;
    const admin = new Admin(engine);
    const isKnown = () => (engine.topic(name)?.partitions.length ?? 0) > 0;
    await engine.loadTopics([name]);
    if (isKnown()) return;
    let error = await admin.topicError(name, { allowAutoCreation: this.#allowsAutoCreation });
    // The production handler might skip every record.
    if (error === "UNKNOWN_TOPIC_OR_PARTITION" && !this.#allowsAutoCreation)
      throw new StreamsError(`sink topic ${name} no longer exists; create it again`);
    if (error !== "TOPIC_AUTHORIZATION_FAILED") {
      if (await untilMetadata(engine, isKnown, performance.now() + NEW_TOPIC_TIMEOUT_MS, [name])) return;
      error = await admin.topicError(name);
    }
    if (error === "NONE" || error === "LEADER_NOT_AVAILABLE")
      throw new RetriableError(`the metadata of topic ${name} is not available yet`);
    this.#unavailable.set(
      name,
      error === "TOPIC_AUTHORIZATION_FAILED"
        ? `this user is not authorized to write to topic ${name}`
        : `topic ${name} does not exist, and the broker did not create it (${error})`,
    );
  }
}

export function newBuffer(topic: TopicInfo, partition: number): PartitionBuffer {
  const bytesMax = maxMessageBytesOf(topic);
  return { topic, partition, bytesMax, records: [], nextOffset: null };
}

function sizeOf({ key, value, headers }: OutputRecord): number {
  let bytes = sizeOfBytes(key) + sizeOfBytes(value);
  for (let index = 0; index < headers.length; index++) {
    const header = headers[index]!;
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  }
  return bytes;
}
