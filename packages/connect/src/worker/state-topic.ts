/**
 * A compacted topic with state that all workers share. Every worker reads it from the beginning, follows it and writes
 * to it.
 */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Admin,
  KafkaError,
  LATEST,
  type NewRecord,
  openRecordTail,
  pollUntil,
  type Producer,
  type ProducerRecord,
  type RecordTail,
  type TopicSpec,
} from "@vitrine/kafka-client";

export interface TextRecord {
  readonly key: string;
  /** null: a tombstone. */
  readonly value: string | null;
}

export interface StateTopicOptions {
  readonly engine: Engine;
  readonly producer: Producer;
  readonly closing: AbortSignal;
  readonly topic: TopicSpec;
  /** `isLive`: the record arrived after the initial replay. */
  readonly apply: (record: TextRecord, offset: number, isLive: boolean) => void;
  /** Discards the state before the topic is replayed, after a truncation or a long outage. */
  readonly clear: () => void;
  /** Called after the available records are applied. */
  readonly changed: () => void;
  readonly warn: (message: string) => void;
}

const WRITE_MS = 30_000;
const READ_TIMEOUT_MS = 30_000;
const PAUSE_MS = 1_000;
const LIST_MS = 5_000;
const POLL_INTERVAL_MS = 50;

export class StateTopic {
  readonly #options: StateTopicOptions;
  /** The next offset to apply, by partition. */
  readonly #applied = new Map<number, number>();
  readonly #waiting = new Set<() => void>();
  #isLive = false;
  #tail: RecordTail | null = null;

  private constructor(options: StateTopicOptions) {
    this.#options = options;
  }

  /** Resolves after the initial replay. */
  static async open(options: StateTopicOptions): Promise<StateTopic> {
    const topic = new StateTopic(options);
    const tail = await topic.#begin();
    const { promise, resolve } = Promise.withResolvers<void>();
    void topic.#follow(tail, resolve);
    await promise;
    return topic;
  }

  get info(): TopicInfo | undefined {
    return this.#options.engine.topic(this.#options.topic.name);
  }

  /** Writes one batch per partition, and waits for this worker to read it back. Rejects with a KafkaError. */
  async write(records: readonly TextRecord[]): Promise<void> {
    if (records.length === 0) return;
    const { engine, producer, topic: spec } = this.#options;
    const topic = await new Admin(engine).ensureTopic(spec);
    const timestampMs = Date.now();
    const encoded = records.map(({ key, value }): NewRecord => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      headers: [],
      timestampMs,
    }));
    const byPartition = Map.groupBy(encoded, ({ key }) => producer.partitionFor(topic, key));
    const ends = await Promise.all(
      Array.from(byPartition, async ([partition, batch]) => {
        const outcome = await producer.send({ topic, partition, acks: "all", timeoutMs: WRITE_MS }, batch);
        if (!outcome.ok) throw new KafkaError(outcome.failure);
        return [partition, outcome.firstOffset + batch.length] as const;
      }),
    );
    await this.#isRead(ends);
  }

  /** The same records for a task's transactional producer. */
  async producerRecords(records: readonly TextRecord[]): Promise<readonly ProducerRecord[]> {
    const { name } = await new Admin(this.#options.engine).ensureTopic(this.#options.topic);
    return records.map((record) => ({ topic: name, ...record }));
  }

  /** Resolves when all earlier writes are applied or aborted. Rejects if that cannot be confirmed. */
  async readToEnd(): Promise<void> {
    const { engine, topic: spec } = this.#options;
    const topic = await new Admin(engine).ensureTopic(spec);
    const partitions = topic.partitions.map(({ partition }) => partition);
    // Use the high watermark, so that open transactions must complete first.
    const query = { partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs: READ_TIMEOUT_MS } as const;
    const ends = Array.from(await new Admin(engine).listOffsets(topic, query), ([partition, { error, offset }]) => {
      if (error !== "NONE") throw new Error(`the end offset of ${spec.name}-${partition} is unavailable: ${error}`);
      return [partition, offset] as const;
    });
    if (!(await this.#isRead(ends)))
      throw new Error(`the topic ${spec.name} was not read to its end within ${READ_TIMEOUT_MS / 1_000} s`);
  }

  /** Waits until these offsets are reached. Returns false on a timeout. */
  #isRead(ends: readonly (readonly [partition: number, end: number])[]): Promise<boolean> {
    const isRead = () => {
      // Transaction markers advance the reader's position without delivering a record.
      const passed = this.#tail?.positions();
      return ends.every(
        ([partition, end]) => Math.max(this.#applied.get(partition) ?? 0, passed?.get(partition)?.offset ?? 0) >= end,
      );
    };
    if (isRead()) return Promise.resolve(true);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const finish = (isInTime: boolean) => {
      clearTimeout(timer);
      clearInterval(poller);
      this.#waiting.delete(check);
      resolve(isInTime);
    };
    const check = () => {
      if (isRead()) finish(true);
    };
    const timer = setTimeout(() => finish(false), READ_TIMEOUT_MS);
    const poller = setInterval(check, POLL_INTERVAL_MS);
    this.#waiting.add(check);
    return promise;
  }

  async #begin(): Promise<RecordTail> {
    const { engine, closing, topic } = this.#options;
    await new Admin(engine).ensureTopic(topic);
    await pollUntil(() => this.#hasSettledLeaders(), { timeoutMs: READ_TIMEOUT_MS, signal: closing, wakeOn: engine });
    return openRecordTail(
      { engine, closing },
      { topic: topic.name, start: { from: "earliest" }, isolation: "committed" },
    );
  }

  /**
   * null: not yet. A new leader's high watermark can lag behind what was committed, and a reader would take it for the
   * end (KIP-207).
   */
  async #hasSettledLeaders(): Promise<true | null> {
    const { info } = this;
    if (info === undefined) return true;
    const partitions = info.partitions.map(({ partition }) => partition);
    const query = { partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs: LIST_MS } as const;
    const listed = [...(await new Admin(this.#options.engine).listOffsets(info, query)).values()];
    // The tail reports a missing permission.
    return listed.every(({ error }) => error === "NONE" || error === "TOPIC_AUTHORIZATION_FAILED") ? true : null;
  }

  async #follow(first: RecordTail, caughtUp: () => void): Promise<void> {
    const { closing, warn, topic } = this.#options;
    let tail: RecordTail | null = first;
    while (!closing.aborted) {
      try {
        tail ??= await this.#begin();
        this.#tail = tail;
        await this.#read(tail, caughtUp);
        if (!closing.aborted)
          warn(`the topic ${topic.name} was deleted; recreating it and discarding the state that it held`);
      } catch (error) {
        warn(`the topic ${topic.name} cannot be read: ${(error as Error).message}`);
      }
      tail?.close();
      tail = null;
      if (closing.aborted) return;
      this.#forget();
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS).unref());
    }
  }

  /** Returns when the topic is deleted or the worker closes. */
  async #read(tail: RecordTail, caughtUp: () => void): Promise<void> {
    const { closing, apply, changed } = this.#options;
    for (;;) {
      const event = await tail.next(closing);
      if (event === null) return;
      if (event.type === "error") {
        if (event.failure.error === "UNKNOWN_TOPIC_OR_PARTITION") return;
        throw new KafkaError(event.failure);
      }
      if ((event.type === "gap" && event.reason !== "retention") || tail.mayHaveMissedTombstones()) {
        this.#forget();
        await tail.seek({ from: "earliest" });
        this.#tail = tail;
      } else if (event.type === "caught-up") {
        this.#isLive = true;
        changed();
        caughtUp();
      } else if (event.type === "records") {
        for (const { key, value, offset } of event.records)
          if (key !== null)
            apply({ key: textOf(key), value: value === null ? null : textOf(value) }, offset, this.#isLive);
        this.#applied.set(event.partition, event.next.offset);
        if (this.#isLive) changed();
        for (const check of this.#waiting) check();
      }
    }
  }

  #forget(): void {
    this.#isLive = false;
    // The reader's positions no longer describe the state.
    this.#tail = null;
    this.#applied.clear();
    this.#options.clear();
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}
