/**
 * Reads the `_schemas` topic on demand, with one Fetch for any new records. A response therefore reflects everything
 * that any registry committed before the request, and an idle registry costs nothing.
 */
import type { ErrorName, Position, Uuid } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import {
  Admin,
  EARLIEST,
  fetchFromLeader,
  KafkaError,
  LATEST,
  type LogRecord,
  sleep,
  untilMetadata,
} from "@vitrine/kafka-client";
import { Refusal, refusals } from "./refusal.ts";
import { parseKey } from "./state/record-key.ts";
import { Registry } from "./state/registry.ts";

export const SCHEMAS_TOPIC = "_schemas";
/** In the header of a context's record: the highest id that it ever gave. */
export const ID_MAX_HEADER = "vitrine-id-max";

const FETCH_BYTES = 4 * 1024 * 1024;
const GIVE_UP_AFTER_MS = 10_000;
const PAUSE_MS = 20;

/** Waiting does not help against these. */
const STAYS: ReadonlySet<string> = new Set<ErrorName>([
  "TOPIC_AUTHORIZATION_FAILED",
  "CLUSTER_AUTHORIZATION_FAILED",
  "INVALID_RECORD",
  "MESSAGE_TOO_LARGE",
]);

type Progress = "at the end" | "more" | { readonly why: string };

export class SchemaLog {
  readonly #engine: Engine;
  #registry = new Registry();
  /** Of the topic that was read; another one of the name begins anew. */
  #topicId: Uuid | null = null;
  #position: Position = { offset: 0, epoch: -1 };
  /** Where the last look found the end of what was committed. */
  #end = 0;
  /** The leader epoch whose high watermark is known to cover all earlier commits; null: none yet. */
  #settledEpoch: number | null = null;
  #revision = 0;
  /** A record that was written, to see whether it counts. */
  #watched: { readonly offset: number; isApplied: boolean } | null = null;
  /** Resolves when nobody reads any more. */
  #idle: Promise<unknown> = Promise.resolve();
  /** The read that has not begun. */
  #next: Promise<Refusal | null> | null = null;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** As far as it was read. */
  get registry(): Registry {
    return this.#registry;
  }

  /** How often something was new. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether everything that was committed below the offset has been read. */
  hasRead(offset: number): boolean {
    return this.#end >= offset;
  }

  /** Notes what becomes of a record that was just written, one at a time. */
  watch(offset: number): void {
    this.#watched = { offset, isApplied: false };
  }

  /** Whether the watched record counts; null: that is not decided yet. */
  get fate(): boolean | null {
    const watched = this.#watched;
    return watched === null || this.#position.offset <= watched.offset ? null : watched.isApplied;
  }

  /** Reads everything that was committed before the call, one read after the other: callers who come while one is under way share the next. */
  sync(): Promise<Refusal | null> {
    if (this.#next !== null) return this.#next;
    const next = this.#idle.then(() => {
      this.#next = null;
      return this.#readToEnd();
    });
    this.#next = next;
    this.#idle = next.catch(() => undefined);
    return next;
  }

  async #readToEnd(): Promise<Refusal | null> {
    const engine = this.#engine;
    const deadline = performance.now() + GIVE_UP_AFTER_MS;
    // A process that has just started has not heard of any topic.
    if (!(await untilMetadata(engine, () => engine.brokers().length > 0, deadline)))
      return refusals.storeFailed("no broker of the cluster responds");
    await engine.loadTopics?.([SCHEMAS_TOPIC]);
    let why = "";
    while (performance.now() < deadline) {
      const topic = engine.topic(SCHEMAS_TOPIC);
      if (topic?.topicId !== (this.#topicId ?? undefined)) this.#restart(topic ?? null);
      const read = topic === undefined ? await this.#findTopic() : await this.#readSome(topic);
      if (read === "at the end") return null;
      if (read === "more") continue;
      why = read.why;
      if (STAYS.has(why)) break;
      engine.refreshMetadata?.([SCHEMAS_TOPIC], "retry");
      await sleep(PAUSE_MS, undefined, engine);
    }
    return refusals.storeFailed(`the topic ${SCHEMAS_TOPIC} cannot be read: ${why}`);
  }

  /** Metadata comes up to a second late to whoever has to ask for it: what was made meanwhile by another registry has to be found too. */
  async #findTopic(): Promise<Progress> {
    const error = await new Admin(this.#engine).topicError(SCHEMAS_TOPIC).catch((thrown: unknown) => {
      if (thrown instanceof KafkaError) return "BROKER_NOT_AVAILABLE" as const;
      throw thrown;
    });
    if (error === "UNKNOWN_TOPIC_OR_PARTITION") return "at the end";
    return { why: error === "NONE" ? "its metadata is not available yet" : error };
  }

  async #readSome(topic: TopicInfo): Promise<Progress> {
    const { leader = -1, leaderEpoch = -1 } = topic.partitions[0] ?? {};
    if (leader === -1) return { why: "it has no leader" };
    if (this.#settledEpoch !== leaderEpoch) {
      // A new leader's high watermark can lag behind what was committed. Only ListOffsets reports that (KIP-207); Fetch shows a shorter log.
      const { error } = await this.#listOffset(topic, LATEST);
      if (error !== "NONE") return { why: error };
      this.#settledEpoch = leaderEpoch;
    }
    const outcome = await fetchFromLeader(this.#engine, {
      topic,
      leader,
      positions: new Map([[0, this.#position]]),
      waitMs: 0,
      bytes: FETCH_BYTES,
      isolation: "committed",
    });
    if (!outcome.ok) return { why: outcome.reason };
    const [chunk] = outcome.chunks;
    if (chunk === undefined) return { why: "the leader's response does not include it" };
    if (chunk.divergesAt !== null) {
      this.#restart(topic);
      return "more";
    }
    if (chunk.error === "OFFSET_OUT_OF_RANGE") return this.#fromEarliest(topic);
    if (chunk.error !== "NONE") return { why: chunk.error };
    for (const record of chunk.records) this.#apply(record);
    const isNews = chunk.next.offset > this.#position.offset;
    this.#position = chunk.next;
    this.#end = chunk.end;
    // Compaction leaves holes, also just before the end.
    return isNews && chunk.next.offset < chunk.end ? "more" : "at the end";
  }

  /** Somebody deleted the beginning of the topic. */
  async #fromEarliest(topic: TopicInfo): Promise<Progress> {
    const first = await this.#listOffset(topic, EARLIEST);
    if (first.error !== "NONE") return { why: first.error };
    this.#restart(topic);
    this.#position = { offset: first.offset, epoch: -1 };
    return "more";
  }

  async #listOffset(topic: TopicInfo, timestamp: number) {
    const ask = { partitions: [0], timestamp, isolation: "committed", timeoutMs: 2_000 } as const;
    return (await new Admin(this.#engine).listOffsets(topic, ask)).get(0)!;
  }

  #restart(topic: TopicInfo | null): void {
    // Before the first schema there is nothing that could become another.
    if (this.#position.offset > 0) this.#revision++;
    this.#registry = new Registry();
    this.#topicId = topic?.topicId ?? null;
    this.#position = { offset: 0, epoch: -1 };
    this.#end = 0;
    this.#settledEpoch = null;
  }

  #apply({ offset, timestampMs, key, value, headers }: LogRecord): void {
    this.#revision++;
    if (this.#watched?.offset === offset) this.#watched.isApplied = true;
    const parsed = parseKey(jsonOf(key));
    const read = jsonOf(value);
    if (parsed === null || (read === null && value !== null)) return;
    const idMax = headers.find((header) => header.key === ID_MAX_HEADER)?.value ?? null;
    this.#registry.state.apply(parsed, read as Record<string, unknown> | null, {
      writtenMs: timestampMs,
      idMax: idMax === null ? null : Number(Buffer.from(idMax).toString()),
    });
  }
}

/** null: there is nothing, or no object of JSON. */
function jsonOf(bytes: Uint8Array | null): object | null {
  if (bytes === null) return null;
  try {
    const json: unknown = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
    return typeof json === "object" ? json : null;
  } catch {
    return null;
  }
}
