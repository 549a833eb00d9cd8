/**
 * A copy of the topic's log, fetched from the broker without the gateway or the client. It is taken during the run,
 * because clears and deletions remove records, and because it shows by when each record was stored.
 */
import { formatVersion, SENDER_HEADER } from "@vitrine/api";
import { fetchFromLeader, findTopic, type LogRecord } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { BROKER_ID } from "../../../connect/test/one-broker.ts";
import type { Books, Tick, Trail, Value } from "./books.ts";

export interface CopiedRecord {
  readonly key: string;
  readonly value: Value;
  readonly partition: number;
  readonly offset: number;
  readonly version: string;
  /** The client that wrote it. Undefined for a Kafka producer. */
  readonly sender: string | undefined;
  /** It was stored between these two. */
  readonly missedAt: Tick;
  readonly copiedAt: Tick;
}

const textOf = (bytes: Uint8Array | null | undefined) => (bytes ? Buffer.from(bytes).toString() : undefined);

export class LogCopy {
  /** Includes the records of open and aborted transactions. */
  readonly records: CopiedRecord[] = [];
  /** By partition: the offset up to which it has been copied. */
  readonly ends: number[];
  readonly topic: TopicInfo;
  readonly #engine: Engine;
  readonly #books: Books;
  readonly #following: Promise<void>;
  /** When the last completed fetch began. Every record that is still missing was stored after that. */
  #completeAt: Tick = 0;
  #isStopped = false;

  static async start(engine: Engine, topic: string, books: Books): Promise<LogCopy> {
    return new LogCopy(engine, await findTopic(engine, topic), books);
  }

  private constructor(engine: Engine, topic: TopicInfo, books: Books) {
    this.#engine = engine;
    this.#books = books;
    this.topic = topic;
    this.ends = topic.partitions.map(() => 0);
    this.#following = this.#follow().catch((error: Error) => void books.faults.push(error.message));
  }

  /** Afterwards the copy has every record that was acknowledged before the call. */
  async catchUp(): Promise<void> {
    while (await this.#fetch(0));
  }

  /** By partition: the offset at which an open transaction, or else the end of the log, stops a subscriber. */
  async stableOffsets(): Promise<number[]> {
    const { chunks } = await this.#request("committed", 0);
    return chunks.map(({ end }) => end);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#following;
  }

  async #follow(): Promise<void> {
    while (!this.#isStopped) await this.#fetch(200);
  }

  /** Returns whether the broker had anything beyond the copy. */
  async #fetch(waitMs: number): Promise<boolean> {
    const [startedAt, starts] = [this.#books.now(), [...this.ends]];
    const outcome = await this.#request("uncommitted", waitMs);
    for (const { partition, records, next } of outcome.chunks) {
      // Two fetches can overlap.
      for (const record of records) if (record.offset >= this.ends[partition]!) this.#add(partition, record);
      this.ends[partition] = Math.max(this.ends[partition]!, next.offset);
    }
    if (outcome.chunks.every(({ next, highWatermark }) => next.offset >= highWatermark)) this.#completeAt = startedAt;
    return outcome.chunks.some(({ partition, highWatermark }) => highWatermark > starts[partition]!);
  }

  async #request(isolation: "committed" | "uncommitted", waitMs: number) {
    const positions = new Map(this.ends.map((offset, partition) => [partition, { offset, epoch: -1 }]));
    const plan = { topic: this.topic, positions, leader: BROKER_ID, waitMs, bytes: 1 << 20, isolation };
    const outcome = await fetchFromLeader(this.#engine, plan);
    if (!outcome.ok) throw new Error(`the log cannot be fetched: ${outcome.reason}`);
    return outcome;
  }

  #add(partition: number, { key, value, offset, leaderEpoch, headers }: LogRecord): void {
    this.records.push({
      key: textOf(key)!,
      value: value === null ? undefined : (JSON.parse(textOf(value)!) as Trail),
      partition,
      offset,
      version: formatVersion({ topicId: this.topic.topicId, partition, offset, leaderEpoch }),
      sender: textOf(headers.find((header) => header.key === SENDER_HEADER)?.value),
      missedAt: this.#completeAt,
      copiedAt: this.#books.now(),
    });
  }
}
