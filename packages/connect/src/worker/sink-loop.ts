/**
 * The loop of a sink task: passes consumed records to the task's thread, and commits the offsets that the task allows
 * (CN32).
 */
import { sleep } from "@vitrine/kafka-client";
import { sinkGroup } from "../config/task-config.ts";
import { type JavaPattern, javaPattern } from "../java/pattern.ts";
import type { TopicPartition } from "../plugin/record.ts";
import { encodeForTransfer, transferOf } from "../thread/record-transfer.ts";
import type { TopicIds } from "../thread/thread-calls.ts";
import { OpenPartitions } from "./open-partitions.ts";
import { type ReadRecord, type ReadRecords, SinkConsumer, type SinkConsumerOptions } from "./sink-consumer.ts";
import { TaskRestart } from "./task-restart.ts";
import type { TaskRuntime } from "./task-host.ts";

const READ_MS = 1_000;
const IDLE_PAUSE_MS = 200;
/** The minimum interval between fetches once caught up, because many small fetches are expensive for brokers. */
const LINGER_MS = 50;
const MOVED_MS = 15_000;

/** Resolves when the task has stopped and its offsets are committed. */
export async function runSink(runtime: TaskRuntime): Promise<void> {
  const { topics, "topics.regex": regex } = runtime.spec.framework.sink;
  // Before the consumer subscribes, or it would join its group with only some of the pattern's topics.
  await runtime.host.engine.loadTopics(regex === "" ? topics : null);
  const loop = new SinkLoop(runtime);
  try {
    await loop.run();
  } finally {
    await loop.close();
  }
}

export class SinkLoop {
  readonly #runtime: TaskRuntime;
  readonly #pattern: JavaPattern | null;
  readonly #consumer: SinkConsumer;
  readonly #open = new OpenPartitions();
  readonly #stopMetadata: () => void;
  #topics: readonly string[];
  #committedMs = performance.now();
  /** Read, and not given to the task yet. */
  #waiting: readonly ReadRecord[] = [];
  /** The topic ids of the waiting records. */
  #topicIds: TopicIds = new Map();
  /** The consumer lag after the last fetch. */
  #unread = 0;
  /** When a fetch last returned records. */
  #readMs = Number.NEGATIVE_INFINITY;
  /** The records that the thread has for its next `put`. They count as read only when that begins. */
  #staged: readonly ReadRecord[] = [];
  /** The size of the records that were staged last. */
  #stagedBytes = 0;
  /** A prefetch that runs while the task processes the waiting records. */
  #ahead: Promise<ReadRecords | null> | null = null;
  /** Why a partition could not be read, as the status shows it. */
  #consumerError: string | null = null;
  #woken = Promise.withResolvers<void>();

  constructor(runtime: TaskRuntime, openConsumer = (options: SinkConsumerOptions) => new SinkConsumer(options)) {
    this.#runtime = runtime;
    const { host, spec } = runtime;
    const { topics, "topics.regex": regex, "consumer.override.auto.offset.reset": from } = spec.framework.sink;
    this.#pattern = regex === "" ? null : javaPattern(regex);
    this.#topics = this.#pattern === null ? topics : this.#matching();
    this.#consumer = openConsumer({
      engine: host.engine,
      connector: spec.connector,
      task: spec.task,
      topics: this.#topics,
      groupId: sinkGroup(spec.connector, spec.settings),
      from,
      isolation:
        spec.framework.sink["consumer.override.isolation.level"] === "read_committed" ? "committed" : "uncommitted",
      store: host,
      wake: () => this.#wake(),
    });
    this.#stopMetadata = host.engine.onMetadata(() => this.#follow());
  }

  async run(): Promise<void> {
    const { thread, start, stopping, isPaused, nextChange, host } = this.#runtime;
    await thread.calls.call("startSink", [start]);
    stopping.addEventListener("abort", () => this.#consumer.interrupt(), { once: true });
    while (!stopping.aborted) {
      await this.#applyRebalance();
      if (isPaused()) {
        this.#runtime.counters.lag = null;
        await Promise.race([nextChange(Infinity), this.#woken.promise]);
        continue;
      }
      const startedMs = performance.now();
      if (this.#waiting.length === 0 && !(await this.#fill())) {
        if (performance.now() - startedMs < IDLE_PAUSE_MS)
          await Promise.race([nextChange(IDLE_PAUSE_MS), this.#woken.promise]);
        continue;
      }
      await this.#put();
      if (performance.now() - this.#committedMs >= host.flushEveryMs) await this.#commit(null);
    }
    await this.#closeDeleted();
    await this.#commit(null);
  }

  /** Returns false if nothing could be read, or a rebalance must be handled first. */
  async #fill(): Promise<boolean> {
    if (this.#ahead === null) await sleep(this.#readMs + LINGER_MS - performance.now(), this.#runtime.stopping);
    const read = await (this.#ahead ?? this.#read(READ_MS));
    this.#ahead = null;
    const { lastError } = this.#consumer;
    const { counters } = this.#runtime;
    if (lastError !== null) counters.lastError = counters.connectionError = lastError;
    else if (counters.connectionError === this.#consumerError) counters.connectionError = null;
    this.#consumerError = lastError;
    if (read === null) return false;
    this.#unread = read.lag;
    this.#waiting = read.records;
    this.#topicIds = read.topicIds;
    if (read.records.length > 0) this.#readMs = performance.now();
    return true;
  }

  async #put(): Promise<void> {
    const { thread, host, spec, counters } = this.#runtime;
    const waiting = this.#consumer.withoutGone(this.#waiting);
    const given = this.#firstPart(waiting);
    this.#waiting = waiting.slice(given.length);
    counters.lag = this.#unread + this.#waiting.length;
    if (given.length === 0) return;
    const topicIds = this.#topicIds;
    const lasts = given.filter(
      ({ topic, partition }, at) => given[at + 1]?.partition !== partition || given[at + 1]?.topic !== topic,
    );
    await this.#closeDeleted((topic, topicId) => (topicIds.get(topic) ?? topicId) !== topicId);
    await this.#openInTask(lasts, topicIds);
    if (this.#ahead === null && this.#unread > 0) {
      // A read forgets which partitions are gone.
      this.#waiting = this.#consumer.withoutGone(this.#waiting);
      this.#ahead = this.#read(0);
      this.#ahead.catch(() => undefined);
    }
    for (const { topic } of lasts) host.sawTopic(spec.connector, topic, spec.task);
    counters.read += given.length;
    const skipped = counters.skipped + counters.filtered;
    this.#stage(given, topicIds);
    const putting = thread.calls.call("put", []);
    this.#staged = [];
    await Promise.all([putting, this.#stageNext(putting)]);
    counters.written += given.length - (counters.skipped + counters.filtered - skipped);
    this.#consumer.put(lasts, topicIds);
  }

  /** Between two parts, the task may be paused or lose a partition. */
  #firstPart(records: readonly ReadRecord[]): readonly ReadRecord[] {
    const recordsMax = this.#runtime.spec.framework.sink["consumer.override.max.poll.records"];
    // Equal parts, so that each is converted during a put of its own size: 6,000 are not split into 5,000 and 1,000.
    return records.slice(0, Math.ceil(records.length / Math.ceil(records.length / recordsMax)));
  }

  /** Sends the thread the records that will probably follow this put, if they arrive before it ends. */
  async #stageNext(putting: Promise<void>): Promise<void> {
    if (this.#waiting.length > 0) return this.#stage(this.#firstPart(this.#waiting), this.#topicIds);
    // `#fill` throws the error of a failed read, after this put has ended.
    const read = await Promise.race([putting, this.#ahead?.catch(() => null)]);
    if (read) this.#stage(this.#firstPart(read.records), read.topicIds);
  }

  /** The staged records are replaced if they differ, as they do when one of their partitions has moved. */
  #stage(records: readonly ReadRecord[], topicIds: TopicIds): void {
    const { thread, host } = this.#runtime;
    const staged = this.#staged;
    if (records.length === staged.length && records.every((record, at) => record === staged[at])) return;
    this.#staged = records;
    const encoded = encodeForTransfer(records, this.#stagedBytes);
    this.#stagedBytes = encoded.bytes.length;
    const realIds = new Map([...topicIds].filter(([topic]) => host.engine.topic(topic)?.hasSubstituteId !== true));
    // It fails only if the thread has ended, which fails the put too.
    thread.calls.call("stage", [encoded, realIds], transferOf(encoded)).catch(() => undefined);
  }

  async close(): Promise<void> {
    this.#stopMetadata();
    await this.#consumer.close();
  }

  async #read(waitMs: number): Promise<ReadRecords | null> {
    const { ended } = this.#consumer;
    // Another worker has probably taken over. If the task is still assigned here after the delay, it rejoins.
    if (ended !== null)
      throw new TaskRestart(`the task is no longer a member of its consumer group: ${ended}`, MOVED_MS);
    return this.#consumer.read(waitMs);
  }

  /** Applies assigned, revoked and lost partitions to the task. */
  async #applyRebalance(): Promise<void> {
    this.#woken = Promise.withResolvers<void>();
    await this.#closeDeleted();
    await this.#closeInTask(this.#consumer.takeLost());
    const { revoking } = this.#consumer;
    if (revoking.length > 0) {
      await this.#commit(revoking);
      await this.#closeInTask(revoking);
      this.#consumer.completeRevocation();
    }
    await this.#openInTask(this.#consumer.takeOpened());
  }

  async #openInTask(partitions: readonly TopicPartition[], topicIds?: TopicIds): Promise<void> {
    const added = this.#open.add(partitions, topicIds);
    if (added.length > 0) await this.#runtime.thread.calls.call("open", [added]);
  }

  async #closeInTask(partitions: readonly TopicPartition[], deleted = false): Promise<void> {
    const closed = this.#open.remove(partitions).map((at) => (deleted ? { ...at, deleted } : at));
    if (closed.length > 0) await this.#runtime.thread.calls.call("close", [closed]);
  }

  /** The task may hold back records that can never be read again, and offsets that the next topic reuses (CN46). */
  async #closeDeleted(
    isGone = (topic: string, topicId: string) => this.#runtime.host.engine.topic(topic)?.topicId !== topicId,
  ): Promise<void> {
    const deleted = this.#open.ofTopics(isGone);
    if (deleted.length === 0) return;
    await this.#commit(deleted);
    await this.#closeInTask(deleted, true);
    this.#consumer.forgetProgress(deleted);
  }

  async #commit(of: readonly TopicPartition[] | null): Promise<void> {
    const { thread, counters } = this.#runtime;
    this.#committedMs = performance.now();
    const offsets = this.#consumer.uncommitted(of);
    if (offsets.length === 0) return;
    const allowed = await thread.calls.call("commit", [offsets]);
    const error = await this.#consumer.commit(allowed);
    if (error !== null) counters.lastError = `offsets could not be committed: ${error}`;
    else await thread.calls.call("sinkCommitted", [allowed]);
  }

  #matching(): readonly string[] {
    const { engine } = this.#runtime.host;
    return Array.from(engine.topics())
      .filter(({ name, internal }) => !internal && this.#pattern!.matches(name))
      .map(({ name }) => name)
      .toSorted();
  }

  /** Updates the subscription when the topics that match the pattern change. */
  #follow(): void {
    if (this.#pattern === null) return;
    const topics = this.#matching();
    if (topics.join() === this.#topics.join()) return;
    this.#topics = topics;
    this.#consumer.subscribe(topics);
  }

  #wake(): void {
    this.#woken.resolve();
  }
}
