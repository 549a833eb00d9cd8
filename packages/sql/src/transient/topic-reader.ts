/** Reads all partitions of some topics, without a group, from offsets that are fixed when it is opened. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Consumer, type ConsumerBatch, findTopic, KafkaError, startPositions } from "@vitrine/kafka-client";
import { readBinaryStringRecords, type StoredRecord } from "@vitrine/protocol";
import { SqlError } from "../language/errors.ts";
import { queryError } from "./query-error.ts";

const START_TIMEOUT_MS = 10_000;
const FETCH_LIMITS = {
  /** A resumed partition waits for the fetch in flight, so this must be short. */
  fetchMaxWaitMs: 250,
  fetchMaxBytes: 256 << 10,
  prefetchBytes: 1 << 20,
};
/** A scan never waits for new records. */
const SCAN_LIMITS = { ...FETCH_LIMITS, fetchMaxWaitMs: 20 };
const BULK_SCAN_LIMITS = { ...SCAN_LIMITS, fetchMaxBytes: 3 << 20, prefetchBytes: 4 << 20 };
const POLL_RECORDS_MAX = 2_000;
const POLL_BYTES_MAX = 1 << 20;

export interface TopicRequest {
  readonly topic: string;
  readonly from: "earliest" | "latest";
  /** By partition. Earlier records count as deleted. */
  readonly starts?: readonly number[] | undefined;
}

/** By partition, where the results of the last rebuild of a table's topic begin (XB9). Empty if it has had none. */
export type ResultStartOf = (topic: string) => readonly number[];

export interface InputPartition {
  readonly topic: string;
  readonly partition: number;
  /** The bounds of the committed records when the reader was opened. */
  readonly firstOffset: number;
  readonly endOffset: number;
  /** After the records that `read` has returned. */
  position: number;
  /** The latest known end of the committed records. */
  logEnd: number;
  /** When the request was sent that last confirmed `logEnd`, in milliseconds since 1970. */
  logCheckedMs?: number;
  isPaused: boolean;
}

export interface InputBatch {
  readonly input: InputPartition;
  /** Keys and values have one character per byte. */
  readonly records: readonly StoredRecord<string>[];
  readonly reset: ConsumerBatch["reset"];
}

async function offsetQuery(engine: Engine, name: string) {
  const topic = await findTopic(engine, name);
  const partitions = topic.partitions.map(({ partition }) => partition);
  return { topic, partitions, isolation: "committed", deadline: performance.now() + START_TIMEOUT_MS } as const;
}

/** By partition, the first record at or after the time, or else the end. */
export async function offsetsAtTime(
  engine: Engine,
  topic: string,
  timestampMs: number,
): Promise<ReadonlyMap<number, { readonly offset: number }>> {
  return startPositions(engine, { ...(await offsetQuery(engine, topic)), start: { from: "timestamp", timestampMs } });
}

export async function partitionsOf(
  engine: Engine,
  { topic: name, from, starts }: TopicRequest,
): Promise<InputPartition[]> {
  const query = await offsetQuery(engine, name);
  const [firsts, ends] = await Promise.all([
    startPositions(engine, { ...query, start: { from: "earliest" } }),
    startPositions(engine, { ...query, start: { from: "latest" } }),
  ]);
  return query.partitions.map((partition) => {
    const endOffset = ends.get(partition)!.offset;
    const firstOffset = Math.max(firsts.get(partition)!.offset, Math.min(starts?.[partition] ?? 0, endOffset));
    const position = from === "earliest" ? firstOffset : endOffset;
    return { topic: name, partition, firstOffset, endOffset, position, logEnd: endOffset, isPaused: false };
  });
}

function deletedError(topic: string): SqlError {
  return new SqlError(`topic ${topic} was deleted while it was being read; create it and run the statement again`);
}

export class TopicReader {
  readonly #engine: Engine;
  readonly #consumer: Consumer<string>;
  readonly #topics: ReadonlyMap<string, InputPartition[]>;
  readonly #closing = new AbortController();

  private constructor(engine: Engine, inputs: readonly InputPartition[], limits = FETCH_LIMITS) {
    this.#engine = engine;
    this.#consumer = new Consumer(engine, {
      ...limits,
      offsetReset: "latest",
      readBatch: readBinaryStringRecords,
    });
    this.#topics = Map.groupBy(inputs, ({ topic }) => topic);
    this.#assign(inputs);
  }

  /** A record that is produced after this has resolved is read. */
  static async open(engine: Engine, requests: readonly TopicRequest[]): Promise<TopicReader> {
    const inputs = await Promise.all(requests.map((request) => partitionsOf(engine, request))).catch(
      (error: unknown) => {
        throw queryError(error);
      },
    );
    return new TopicReader(engine, inputs.flat());
  }

  /** `inputs` are all partitions of a topic. With `isBulk`, it fetches more at a time. */
  static forScan(engine: Engine, inputs: readonly InputPartition[], { isBulk }: { isBulk: boolean }): TopicReader {
    return new TopicReader(engine, inputs, isBulk ? BULK_SCAN_LIMITS : SCAN_LIMITS);
  }

  /** It grows when a topic gets more partitions. */
  get inputs(): InputPartition[] {
    return [...this.#topics.values()].flat();
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  input(topic: string, partition: number): InputPartition {
    return this.#topics.get(topic)![partition]!;
  }

  /** Waits up to `timeoutMs` for records, and updates the positions. Unavailable brokers are retried. */
  async read(timeoutMs: number, maxRecords = POLL_RECORDS_MAX): Promise<InputBatch[]> {
    await this.#followTopics();
    if (this.isClosed) return [];
    const batches = await this.#consumer.poll({
      maxRecords,
      maxBytes: POLL_BYTES_MAX,
      timeoutMs,
      signal: this.#closing.signal,
    });
    for (const { topic, partition, position, log, logRequestedMs } of this.#consumer.assignment()) {
      const input = this.input(topic, partition);
      input.position = position?.offset ?? input.position;
      input.logEnd = log?.end ?? input.logEnd;
      input.logCheckedMs = logRequestedMs;
    }
    return batches.map(({ topic, partition, records, reset }) => {
      if (reset?.reason === "topic_recreated") throw deletedError(topic);
      return { input: this.input(topic, partition), records, reset };
    });
  }

  setPaused(input: InputPartition, isPaused: boolean): void {
    if (input.isPaused === isPaused) return;
    input.isPaused = isPaused;
    if (isPaused) this.#consumer.pause([input]);
    else this.#consumer.resume([input]);
  }

  close(): void {
    this.#closing.abort();
    void this.#consumer.close();
  }

  #assign(added: readonly InputPartition[]): void {
    this.#consumer.assign(this.inputs.map(({ topic, partition }) => ({ topic, partition })));
    for (const input of added)
      this.#consumer.seek(input, {
        offset: input.position,
        epoch: -1,
        topic: this.#engine.topic(input.topic)?.topicId ?? "",
      });
  }

  /** An engine that has lost its brokers keeps its metadata, so a missing topic was deleted or is hidden by ACLs. */
  async #followTopics(): Promise<void> {
    for (const [name, inputs] of this.#topics) {
      const topic = this.#engine.topic(name) ?? (await this.#findAgain(name));
      if (this.isClosed) return;
      const empty = { topic: name, firstOffset: 0, endOffset: 0, position: 0, logEnd: 0, isPaused: false };
      const added = topic?.partitions.slice(inputs.length).map(({ partition }) => ({ ...empty, partition })) ?? [];
      inputs.push(...added);
      if (added.length > 0) this.#assign(added);
    }
  }

  async #findAgain(name: string) {
    try {
      return await findTopic(this.#engine, name);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION") throw deletedError(name);
      if (error.failure.retriable) return null;
      throw error;
    }
  }
}
