/** Follows the command topic, and appends commands to it (XC1, XC2, XC10). */
import { randomUUID } from "node:crypto";
import { errorMessageOf, type Position, type Uuid } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, Backoff, fetchFromLeader, KafkaError, LATEST, Producer, sleep } from "@vitrine/kafka-client";
import { CatalogState, type CommandRecord } from "../catalog/catalog-state.ts";
import { type Command, formatCommand, parseCommand } from "../catalog/command.ts";
import { SqlError } from "../language/errors.ts";
import { CATALOG_TIMEOUT_MS, COMMAND_BYTES_MAX } from "./limits.ts";

const FETCH_BYTES = 4 << 20;
const FOLLOW_WAIT_MS = 10_000;
const FOLLOW_RETRY_MS = 1_000;
const REQUEST_TIMEOUT_MS = 5_000;
const REPLICAS_MAX = 3;
const CONFIGS = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1" };
const START: Position = { offset: 0, epoch: -1 };

type Progress = "end" | "more" | { readonly error: string };

export function encodeCommand(command: Command): Buffer {
  const text = formatCommand(command);
  const value = Buffer.from(text);
  if (value.length > COMMAND_BYTES_MAX)
    throw new SqlError(`the statement and its plan have ${value.length} bytes; the limit is ${COMMAND_BYTES_MAX}`);
  // It would halt every server permanently (XC3).
  if (typeof parseCommand(text) === "string") throw new TypeError("the statement's command would be unreadable");
  return value;
}

export class CommandLog {
  readonly topic: string;
  readonly #admin: Admin;
  readonly #producer: Producer;
  readonly #closing: AbortSignal;
  readonly #onChange: () => void;
  #state = new CatalogState();
  #topicId: Uuid | null = null;
  #checkedTopicId: Uuid | null = null;
  #position = START;
  /** The leader epoch whose high watermark is known to cover all earlier writes. */
  #settledEpoch: number | null = null;
  #hasLoaded = false;
  #readError: string | null = null;
  /** The commands that this server is writing, by id. The listener is called if one is applied. */
  readonly #pending = new Map<string, (record: CommandRecord) => void>();
  #lastRead: Promise<unknown> = Promise.resolve();
  #nextRead: Promise<void> | null = null;

  /** `onChange` is called only at the end of the log, so that a replay starts no query that has ended since. */
  constructor(engine: Engine, topic: string, closing: AbortSignal, onChange: () => void) {
    this.topic = topic;
    this.#admin = new Admin(engine);
    this.#producer = new Producer(engine);
    this.#closing = closing;
    this.#onChange = onChange;
  }

  /** It is replaced if the topic is deleted. */
  get state(): CatalogState {
    return this.#state;
  }

  get hasLoaded(): boolean {
    return this.#hasLoaded;
  }

  get nextOffset(): number {
    return this.#position.offset;
  }

  /** Why changes are impossible; null if they are possible. */
  get problem(): string | null {
    const { problem } = this.#state;
    return problem === null ? this.#readError : `this SQL server is read-only: in topic ${this.topic}, ${problem}`;
  }

  /** Reads everything that was written before the call. Callers that arrive during a read share the next one. */
  sync(): Promise<void> {
    if (this.#nextRead !== null) return this.#nextRead;
    const read = this.#lastRead.then(() => {
      this.#nextRead = null;
      return this.#readToEnd();
    });
    this.#nextRead = read;
    this.#lastRead = read.catch(() => undefined);
    return read;
  }

  /** Applies other servers' commands as they arrive, until the service closes. */
  async follow(): Promise<void> {
    const { engine } = this.#admin;
    const signal = this.#closing;
    while (!signal.aborted) {
      await this.sync().catch(() => undefined);
      const topic = engine.topic(this.topic);
      const isReadable = topic !== undefined && this.problem === null;
      const outcome = isReadable ? await this.#fetch(topic, FOLLOW_WAIT_MS).catch(() => null) : null;
      if (outcome?.ok !== true || outcome.chunks[0]?.error !== "NONE") await sleep(FOLLOW_RETRY_MS, signal, engine);
    }
  }

  /** `value` comes from `encodeCommand`. Returns null if another command was applied first. */
  async append(command: Command, value: Buffer): Promise<CommandRecord | null> {
    const topic = await this.#writableTopic();
    const delivery = { topic, partition: 0, acks: "all", timeoutMs: REQUEST_TIMEOUT_MS } as const;
    const backoff = new Backoff({ timeoutMs: CATALOG_TIMEOUT_MS, backoffMs: 20, signal: this.#closing });
    let writtenOffset: number | null = null;
    let mayBeWritten = false;
    let reason = "the write is not readable yet";
    let applied = null as CommandRecord | null;
    const seen = Promise.withResolvers<null>();
    this.#pending.set(command.id, (record) => {
      applied = record;
      seen.resolve(null);
    });
    try {
      do {
        if (writtenOffset === null) {
          // Each copy has its own key, so that compaction could never remove the applied one.
          const record = { key: Buffer.from(randomUUID()), value, headers: [], timestampMs: Date.now() };
          // If the response is lost, following the topic finds the command before the write times out.
          const outcome = await Promise.race([this.#producer.send(delivery, [record]), seen.promise]);
          mayBeWritten ||= outcome?.ok !== false || outcome.failure.sideEffects !== "none";
          if (outcome?.ok === true) writtenOffset = outcome.firstOffset;
          else if (outcome !== null && !mayBeWritten && !outcome.failure.retriable)
            throw new KafkaError(outcome.failure);
          else reason = outcome?.failure.message ?? reason;
        }
        await this.sync().catch((error: unknown) => (reason = errorMessageOf(error)));
        const isPassed = writtenOffset !== null && this.nextOffset > writtenOffset;
        if (applied !== null || isPassed || this.#state.revision > command.revision) return applied;
      } while (await backoff.wait());
    } finally {
      this.#pending.delete(command.id);
    }
    const advice = mayBeWritten ? "check whether the statement was applied before you retry" : "retry later";
    throw new SqlError(`cannot confirm the write to topic ${this.topic}: ${reason}; ${advice}`, undefined, "notReady");
  }

  async #writableTopic(): Promise<TopicInfo> {
    const admin = this.#admin;
    const name = this.topic;
    let topic = admin.engine.topic(name);
    if (topic === undefined) {
      const replicationFactor = Math.min(REPLICAS_MAX, await admin.brokerCount());
      topic = await admin.ensureTopic({ name, partitions: 1, replicationFactor, configs: CONFIGS });
    }
    // A client may have created the topic automatically, with a retention that would delete the catalog.
    if (topic.topicId !== this.#checkedTopicId && topic.config.get("retention.ms") !== "-1") {
      const [retention] = await admin.describeConfigs({ type: "topic", name }, { names: ["retention.ms"] });
      if (retention?.value !== "-1")
        throw new SqlError(
          `topic ${name} has retention.ms=${retention?.value}, so statements would be lost; set it to -1`,
          undefined,
          "serverError",
        );
    }
    this.#checkedTopicId = topic.topicId;
    return topic;
  }

  async #readToEnd(): Promise<void> {
    const { engine } = this.#admin;
    const backoff = new Backoff({ timeoutMs: CATALOG_TIMEOUT_MS, signal: this.#closing, wakeOn: engine });
    const before = { state: this.#state, offset: this.nextOffset, isReported: this.#hasLoaded && !this.#readError };
    for (;;) {
      if (this.#closing.aborted) throw new SqlError("the SQL server is shutting down", undefined, "shuttingDown");
      const progress = await this.#read().catch((error: unknown) => ({ error: errorMessageOf(error) }));
      if (progress === "end") break;
      if (progress === "more") continue;
      engine.refreshMetadata([this.topic], "retry");
      if (progress.error !== "TOPIC_AUTHORIZATION_FAILED" && (await backoff.wait())) continue;
      this.#readError = `cannot read the command topic ${this.topic}: ${progress.error}`;
      throw new SqlError(this.#readError, undefined, "notReady");
    }
    this.#readError = null;
    this.#hasLoaded = true;
    if (!before.isReported || before.state !== this.#state || before.offset !== this.nextOffset) this.#onChange();
  }

  async #read(): Promise<Progress> {
    const { engine } = this.#admin;
    await engine.loadTopics([this.topic]);
    if (engine.brokers().length === 0 || !engine.hasCaughtUp()) return { error: "no broker is available" };
    const topic = engine.topic(this.topic);
    if (topic === undefined) {
      // The cached metadata may not show a topic that another server has just created.
      const error = await this.#admin.topicError(this.topic);
      if (error !== "UNKNOWN_TOPIC_OR_PARTITION") return { error: error === "NONE" ? "no metadata yet" : error };
      if (this.#topicId !== null) this.#restart(null);
      return "end";
    }
    if (topic.topicId !== this.#topicId) this.#restart(topic.topicId);
    if (this.#state.problem !== null) return "end";
    const { leader = -1, leaderEpoch = -1 } = topic.partitions[0] ?? {};
    if (leader === -1) return { error: "it has no leader" };
    if (this.#settledEpoch !== leaderEpoch) {
      // A new leader's high watermark can lag, which only ListOffsets reports (KIP-207).
      const query = { partitions: [0], timestamp: LATEST, isolation: "committed", timeoutMs: 2_000 } as const;
      const { error } = (await this.#admin.listOffsets(topic, query)).get(0)!;
      if (error !== "NONE") return { error };
      this.#settledEpoch = leaderEpoch;
    }
    return this.#readRecords(topic);
  }

  async #readRecords(topic: TopicInfo): Promise<Progress> {
    const outcome = await this.#fetch(topic, 0);
    if (!outcome.ok) return { error: outcome.reason };
    const [chunk] = outcome.chunks;
    if (chunk === undefined) return { error: "the leader's response omits it" };
    if (chunk.divergesAt !== null || chunk.error === "OFFSET_OUT_OF_RANGE") {
      if (this.nextOffset > 0) this.#restart(topic.topicId);
      else this.#state.halt("the first commands were deleted; restore the topic, or use a new service id");
      return "more";
    }
    if (chunk.error !== "NONE") return { error: chunk.error };
    for (const { offset, value, timestampMs } of chunk.records) {
      const applied = this.#state.applyRecord(offset, value === null ? "" : Buffer.from(value).toString(), timestampMs);
      if (applied !== null) this.#pending.get(applied.id)?.(applied.record);
    }
    const hasAdvanced = chunk.next.offset > this.nextOffset;
    this.#position = chunk.next;
    return hasAdvanced && chunk.next.offset < chunk.end ? "more" : "end";
  }

  #fetch(topic: TopicInfo, waitMs: number) {
    return fetchFromLeader(this.#admin.engine, {
      topic,
      leader: topic.partitions[0]?.leader ?? -1,
      positions: new Map([[0, this.#position]]),
      waitMs,
      bytes: FETCH_BYTES,
      isolation: "committed",
      signal: this.#closing,
    });
  }

  #restart(topicId: Uuid | null): void {
    this.#state = new CatalogState();
    this.#topicId = topicId;
    this.#position = START;
    this.#settledEpoch = null;
  }
}
