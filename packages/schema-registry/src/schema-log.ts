/**
 * Reads the `_schemas` topic on demand, with one Fetch for any new records. A response therefore reflects everything
 * that any registry committed before the request, and an idle registry costs nothing.
 */
import { type ErrorName, type Position, SCHEMAS_TOPIC, type Uuid } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Admin,
  EARLIEST,
  fetchFromLeader,
  KafkaError,
  LATEST,
  type LogRecord,
  pauseOutlastsTombstones,
  sleep,
  untilMetadata,
} from "@vitrine/kafka-client";
import { RegistryError, registryErrors } from "./registry-error.ts";
import { parseKey } from "./state/record-key.ts";
import { Registry } from "./state/registry.ts";

/** A header of a context's record, with the highest id ever assigned in the context. */
export const ID_MAX_HEADER = "vitrine-id-max";

const FETCH_BYTES = 4 * 1024 * 1024;
const GIVE_UP_AFTER_MS = 10_000;
const PAUSE_MS = 20;

const FATAL_ERRORS: ReadonlySet<string> = new Set<ErrorName>([
  "TOPIC_AUTHORIZATION_FAILED",
  "CLUSTER_AUTHORIZATION_FAILED",
  "INVALID_RECORD",
  "MESSAGE_TOO_LARGE",
]);

type Progress = "at the end" | "more" | { readonly message: string };

export class SchemaLog {
  readonly #engine: Engine;
  #registry = new Registry();
  /** A different id means that the topic was recreated, and resets the state. */
  #topicId: Uuid | null = null;
  #position: Position = { offset: 0, epoch: -1 };
  /** The last stable offset at the last fetch. */
  #end = 0;
  /** The leader epoch whose high watermark is known to cover all earlier commits; null: none yet. */
  #settledEpoch: number | null = null;
  #revision = 0;
  /** The wall-clock time of the last successful fetch. */
  #fetchedMs: number | null = null;
  /** The written record whose commit is awaited. */
  #watched: { readonly offset: number; isApplied: boolean } | null = null;
  /** Resolves when no read is in progress. */
  #idle: Promise<unknown> = Promise.resolve();
  /** The queued read. */
  #next: Promise<RegistryError | null> | null = null;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** The state as of the last read. */
  get registry(): Registry {
    return this.#registry;
  }

  /** Increases whenever the state changes. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether everything that was committed below the offset has been read. */
  hasRead(offset: number): boolean {
    return this.#end >= offset;
  }

  /** Tracks the outcome of a written record. Replaces the previous watch. */
  watch(offset: number): void {
    this.#watched = { offset, isApplied: false };
  }

  /** Whether the watched record was committed; null while its transaction is open. */
  get isWatchedCommitted(): boolean | null {
    const watched = this.#watched;
    return watched === null || this.#position.offset <= watched.offset ? null : watched.isApplied;
  }

  /** Reads everything committed before the call. Callers that arrive during a read share the next one. */
  sync(): Promise<RegistryError | null> {
    if (this.#next !== null) return this.#next;
    const next = this.#idle.then(() => {
      this.#next = null;
      return this.#readToEnd();
    });
    this.#next = next;
    this.#idle = next.catch(() => undefined);
    return next;
  }

  async #readToEnd(): Promise<RegistryError | null> {
    const engine = this.#engine;
    const deadline = performance.now() + GIVE_UP_AFTER_MS;
    // A process that has just started has no metadata yet.
    if (!(await untilMetadata(engine, () => engine.brokers().length > 0, deadline)))
      return registryErrors.storeFailed("no broker of the cluster responds");
    await engine.loadTopics([SCHEMAS_TOPIC]);
    let message = "";
    while (performance.now() < deadline) {
      const topic = engine.topic(SCHEMAS_TOPIC);
      if (topic?.topicId !== (this.#topicId ?? undefined)) this.#restart(topic ?? null);
      const read = topic === undefined ? await this.#findTopic() : await this.#readSome(topic);
      if (read === "at the end") return null;
      if (read === "more") continue;
      message = read.message;
      if (FATAL_ERRORS.has(message)) break;
      engine.refreshMetadata([SCHEMAS_TOPIC], "retry");
      await sleep(PAUSE_MS, undefined, engine);
    }
    return registryErrors.storeFailed(`the topic ${SCHEMAS_TOPIC} cannot be read: ${message}`);
  }

  /** Cached metadata can be a second old, and would miss a topic that another registry has just created. */
  async #findTopic(): Promise<Progress> {
    const error = await new Admin(this.#engine).topicError(SCHEMAS_TOPIC).catch((thrown: unknown) => {
      if (thrown instanceof KafkaError) return "BROKER_NOT_AVAILABLE" as const;
      throw thrown;
    });
    if (error === "UNKNOWN_TOPIC_OR_PARTITION") return "at the end";
    return { message: error === "NONE" ? "its metadata is not available yet" : error };
  }

  async #readSome(topic: TopicInfo): Promise<Progress> {
    const { leader = -1, leaderEpoch = -1 } = topic.partitions[0] ?? {};
    if (leader === -1) return { message: "it has no leader" };
    if (this.#settledEpoch !== leaderEpoch) {
      // A new leader's high watermark can lag behind what was committed. Only ListOffsets reports that (KIP-207); Fetch
      // shows a shorter log.
      const { error } = await this.#listOffset(topic, LATEST);
      if (error !== "NONE") return { message: error };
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
    if (!outcome.ok) return { message: outcome.reason };
    const [chunk] = outcome.chunks;
    if (chunk === undefined) return { message: "the leader's response does not include it" };
    if (chunk.divergesAt !== null) {
      this.#restart(topic);
      return "more";
    }
    if (chunk.error === "OFFSET_OUT_OF_RANGE") return this.#fromEarliest(topic);
    if (chunk.error !== "NONE") return { message: chunk.error };
    const pauseMs = Date.now() - (this.#fetchedMs ?? Infinity);
    if (chunk.end > this.#position.offset && pauseOutlastsTombstones(topic, pauseMs)) {
      this.#restart(topic);
      return "more";
    }
    this.#fetchedMs = Date.now();
    for (const record of chunk.records) this.#apply(record);
    const hasAdvanced = chunk.next.offset > this.#position.offset;
    this.#position = chunk.next;
    this.#end = chunk.end;
    // Compaction leaves holes, also just before the end.
    return hasAdvanced && chunk.next.offset < chunk.end ? "more" : "at the end";
  }

  /** Reloads from the log start offset after records were deleted. */
  async #fromEarliest(topic: TopicInfo): Promise<Progress> {
    const first = await this.#listOffset(topic, EARLIEST);
    if (first.error !== "NONE") return { message: first.error };
    this.#restart(topic);
    this.#position = { offset: first.offset, epoch: -1 };
    return "more";
  }

  async #listOffset(topic: TopicInfo, timestamp: number) {
    const query = { partitions: [0], timestamp, isolation: "committed", timeoutMs: 2_000 } as const;
    return (await new Admin(this.#engine).listOffsets(topic, query)).get(0)!;
  }

  #restart(topic: TopicInfo | null): void {
    // Resetting an empty state changes nothing.
    if (this.#position.offset > 0) this.#revision++;
    const { retiredIds } = this.#registry;
    if (topic?.topicId !== this.#topicId) retiredIds.addAll(this.#registry);
    this.#registry = new Registry(retiredIds);
    this.#topicId = topic?.topicId ?? null;
    this.#position = { offset: 0, epoch: -1 };
    this.#end = 0;
    this.#fetchedMs = null;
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

/** Returns null unless the bytes are a JSON object. */
function jsonOf(bytes: Uint8Array | null): object | null {
  if (bytes === null) return null;
  try {
    const json: unknown = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
    return typeof json === "object" ? json : null;
  } catch {
    return null;
  }
}
