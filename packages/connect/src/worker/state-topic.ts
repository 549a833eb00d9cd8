/**
 * A compacted topic with state that all workers share. Every worker reads it from the beginning, follows it and writes
 * to it.
 */
import type { Engine, TopicInfo } from "@vitrine/engine";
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
  /** `isNews`: it was written after this worker had read all that there was. */
  readonly apply: (record: TextRecord, offset: number, isNews: boolean) => void;
  /** The log has begun anew or was cut: forget everything, it is told again. */
  readonly clear: () => void;
  /** Everything at hand has been applied. */
  readonly changed: () => void;
  readonly tell: (sentence: string) => void;
}

const WRITE_MS = 30_000;
const ECHO_MS = 30_000;
const PAUSE_MS = 1_000;
const LIST_MS = 5_000;
const LOOK_MS = 50;

export class StateTopic {
  readonly #options: StateTopicOptions;
  /** After what was applied, by partition. */
  readonly #applied = new Map<number, number>();
  readonly #waiting = new Set<() => void>();
  #isNews = false;
  #tail: RecordTail | null = null;

  private constructor(options: StateTopicOptions) {
    this.#options = options;
  }

  /** Resolves once everything that is there has been read. */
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

  /** Those of one partition are one batch. Resolves when this worker has read them back; fails with a KafkaError. */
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

  /** Resolves when all that was written before is applied, or undone. Fails where that cannot be known now. */
  async readToEnd(): Promise<void> {
    const { engine, topic: spec } = this.#options;
    const topic = await new Admin(engine).ensureTopic(spec);
    const partitions = topic.partitions.map(({ partition }) => partition);
    // The true end: transactions that are open before it have to end first.
    const ask = { partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs: ECHO_MS } as const;
    const ends = Array.from(await new Admin(engine).listOffsets(topic, ask), ([partition, { error, offset }]) => {
      if (error !== "NONE") throw new Error(`the end offset of ${spec.name}-${partition} is unavailable: ${error}`);
      return [partition, offset] as const;
    });
    if (!(await this.#isRead(ends)))
      throw new Error(`the topic ${spec.name} was not read to its end within ${ECHO_MS / 1_000} s`);
  }

  /** Waits until it is; false: it takes too long. */
  #isRead(ends: readonly (readonly [partition: number, end: number])[]): Promise<boolean> {
    const isRead = () => {
      // What ends a transaction is no record: the reader has passed it without telling.
      const passed = this.#tail?.positions();
      return ends.every(
        ([partition, end]) => Math.max(this.#applied.get(partition) ?? 0, passed?.get(partition)?.offset ?? 0) >= end,
      );
    };
    if (isRead()) return Promise.resolve(true);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const finish = (isInTime: boolean) => {
      clearTimeout(timer);
      clearInterval(looks);
      this.#waiting.delete(look);
      resolve(isInTime);
    };
    const look = () => {
      if (isRead()) finish(true);
    };
    const timer = setTimeout(() => finish(false), ECHO_MS);
    const looks = setInterval(look, LOOK_MS);
    this.#waiting.add(look);
    return promise;
  }

  async #begin(): Promise<RecordTail> {
    const { engine, closing, topic } = this.#options;
    await new Admin(engine).ensureTopic(topic);
    await pollUntil(() => this.#hasSettledLeaders(), { timeoutMs: ECHO_MS, signal: closing, wakeOn: engine });
    return openRecordTail(
      { engine, closing },
      { topic: topic.name, start: { from: "earliest" }, isolation: "committed" },
    );
  }

  /** null: not yet. A new leader's high watermark can lag behind what was committed, and a reader would take it for the end (KIP-207). */
  async #hasSettledLeaders(): Promise<true | null> {
    const { info } = this;
    if (info === undefined) return true;
    const partitions = info.partitions.map(({ partition }) => partition);
    const ask = { partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs: LIST_MS } as const;
    const listed = [...(await new Admin(this.#options.engine).listOffsets(info, ask)).values()];
    // The tail reports a missing permission.
    return listed.every(({ error }) => error === "NONE" || error === "TOPIC_AUTHORIZATION_FAILED") ? true : null;
  }

  async #follow(first: RecordTail, caughtUp: () => void): Promise<void> {
    const { closing, tell, topic } = this.#options;
    let tail: RecordTail | null = first;
    while (!closing.aborted) {
      try {
        tail ??= await this.#begin();
        this.#tail = tail;
        await this.#read(tail, caughtUp);
        if (!closing.aborted)
          tell(`the topic ${topic.name} was deleted; recreating it and discarding the state that it held`);
      } catch (error) {
        tell(`the topic ${topic.name} cannot be read: ${(error as Error).message}`);
      }
      tail?.close();
      tail = null;
      if (closing.aborted) return;
      this.#forget();
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS).unref());
    }
  }

  /** Until the topic is gone, or the worker closes. */
  async #read(tail: RecordTail, caughtUp: () => void): Promise<void> {
    const { closing, apply, changed } = this.#options;
    for (;;) {
      const event = await tail.next(closing);
      if (event === null) return;
      if (event.type === "error") {
        if (event.failure.error === "UNKNOWN_TOPIC_OR_PARTITION") return;
        throw new KafkaError(event.failure);
      }
      if (event.type === "caught-up") {
        this.#isNews = true;
        changed();
        caughtUp();
      } else if (event.type === "gap") {
        if (event.reason === "retention") continue;
        this.#forget();
        await tail.seek({ from: "earliest" });
        this.#tail = tail;
      } else {
        for (const { key, value, offset } of event.records)
          if (key !== null)
            apply({ key: textOf(key), value: value === null ? null : textOf(value) }, offset, this.#isNews);
        this.#applied.set(event.partition, event.next.offset);
        if (this.#isNews) changed();
        for (const look of this.#waiting) look();
      }
    }
  }

  #forget(): void {
    this.#isNews = false;
    // Where it stood says nothing of what is known now.
    this.#tail = null;
    this.#applied.clear();
    this.#options.clear();
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}
