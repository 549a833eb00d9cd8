/**
 * Fetches partitions from the source cluster, with one request in flight per broker, and records the offsets of the
 * copies.
 */
import type { Position, SourceContext, SourceRecord, SourceTask, WrittenRecord } from "@vitrine/connect/plugin";
import type { KafkaEngine } from "@vitrine/engine-kafka";
import {
  EARLIEST,
  LATEST,
  type FetchTopic,
  type LogRecord,
  type PartitionChunk,
  fetchTopicsFromLeader,
  isAnyRecreated,
  isForGood,
  listOffsets,
} from "@vitrine/kafka-client";
import { firstOf, pause } from "../pause.ts";
import { RetriableError } from "../retriable-error.ts";
import { consumerOf, namesOf, openCluster } from "./clusters.ts";
import { type OffsetSync, writeOffsetSync } from "./mirror-records.ts";
import { readShare } from "./plan-mirror.ts";
import { type FetchPosition, SourcePartition } from "./source-partition.ts";
import type { MirrorSourceConfig } from "./source-settings.ts";
import { type MirrorNames, offsetSyncsTopic, remoteTopic } from "./topic-names.ts";

const FETCH_BYTES = 1 << 20;
const WAIT_MS = 500;
const ASK_MS = 10_000;
/** Of leaders that are moving, or topics that are gone. */
const PAUSE_MS = 200;
/** So long a broker may be away before the task says so. */
const RETRY_TIMEOUT_MS = 10_000;

/** A leader's response, or null if there was none, and the positions that were requested. */
interface Fetched {
  readonly leader: number;
  readonly read: readonly { readonly topic: string; readonly chunks: readonly PartitionChunk[] }[] | null;
  readonly from: ReadonlyMap<SourcePartition, FetchPosition>;
}

export class MirrorSourceTask implements SourceTask {
  readonly #config: MirrorSourceConfig;
  readonly #names: MirrorNames;
  readonly #consumer: ReturnType<typeof consumerOf>;
  readonly #parts = new Map<string, SourcePartition>();
  readonly #share: string;
  readonly #syncs: OffsetSync[] = [];
  /** By leader: what is asked of it now. */
  readonly #asked = new Map<number, Promise<Fetched>>();
  /** Partitions that stay unreadable while others are copied, each with the reason. */
  readonly #unreadable = new Map<SourcePartition, string>();
  #engine: KafkaEngine | null = null;
  #context: SourceContext | null = null;
  #goodMs = performance.now();

  constructor(config: MirrorSourceConfig, share: string) {
    this.#config = config;
    this.#names = namesOf(config);
    this.#consumer = consumerOf(config);
    this.#share = share;
  }

  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const share = readShare(this.#share);
    const kept = await context.offsets(share.map((part) => this.#place(part)));
    for (const [i, { topic, partition }] of share.entries())
      this.#parts.set(`${topic}:${partition}`, new SourcePartition(topic, partition, kept[i] ?? null));
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    if (this.#parts.size === 0) {
      await pause(60_000, signal);
      return [];
    }
    while (!signal.aborted) {
      if (this.#engine === null) {
        this.#engine = await openCluster("source", this.#config);
        await this.#engine.loadTopics(Array.from(this.#parts.values(), ({ topic }) => topic));
      }
      if (this.#syncs.length > 0) return this.#syncs.splice(0).map((sync) => this.#syncRecord(sync));
      await this.#startNew(this.#engine);
      this.#ask(this.#engine);
      if (this.#asked.size === 0) {
        await this.#wait(signal, "no partition has a leader");
        continue;
      }
      const first = await firstOf([...this.#asked.values()], signal);
      if (first === null) break;
      this.#asked.delete(first.leader);
      const records = await this.#take(this.#engine, first);
      const errors: readonly string[] = first.read?.flatMap(({ chunks }) => chunks.map(({ error }) => error)) ?? [
        "no response",
      ];
      if (errors.includes("NONE")) {
        this.#goodMs = performance.now();
        // A poll does not return while there are no records, so it cannot show the recovery that way.
        this.#context!.reportConnection(this.#unreadable.values().next().value ?? null);
      }
      if (records.length > 0) return records;
      // Such answers come at once, and would be asked for without end.
      const trouble = errors.find((error) => error !== "NONE");
      if (trouble !== undefined) await this.#wait(signal, trouble);
    }
    return [];
  }

  written(records: readonly WrittenRecord[]): void {
    if (!this.#config["emit.offset-syncs.enabled"]) return;
    const syncsTopic = offsetSyncsTopic(this.#names);
    for (const { record, offset } of records) {
      const { topic, partition } = record.sourcePartition;
      const part = this.#parts.get(`${String(topic as string)}:${Number(partition)}`);
      if (part === undefined || offset < 0 || record.topic === syncsTopic) continue;
      const upstream = Number(record.sourceOffset["offset"]);
      const { synced } = part;
      const topicId = record.sourceOffset["topic_id"];
      const isSteady =
        synced !== null && synced.topicId === topicId && upstream - synced.upstream === offset - synced.downstream;
      if (isSteady && upstream - synced.upstream < this.#config["offset.lag.max"]) continue;
      part.synced = { upstream, downstream: offset, topicId };
      this.#syncs.push({ topic: part.topic, partition: part.partition, upstream, downstream: offset });
    }
  }

  stop(): void {
    this.#engine?.close();
  }

  #place({ topic, partition }: Pick<SourcePartition, "topic" | "partition">) {
    return { cluster: this.#config["source.cluster.alias"], topic, partition };
  }

  /** Partitions without a stored offset start where `auto.offset.reset` says. */
  async #startNew(engine: KafkaEngine): Promise<void> {
    for (const part of this.#parts.values()) {
      if (part.next !== null) continue;
      const offset = this.#consumer.from === "latest" ? await this.#offsetAt(engine, part, LATEST) : 0;
      if (offset !== null) part.next = { offset, epoch: -1 };
    }
  }

  async #offsetAt(
    engine: KafkaEngine,
    { topic: name, partition }: SourcePartition,
    timestamp: number,
  ): Promise<number | null> {
    const topic = engine.topic(name);
    if (topic === undefined) return null;
    const terms = { partitions: [partition], timestamp, isolation: this.#consumer.isolation, timeoutMs: ASK_MS };
    const listed = (await listOffsets(engine, topic, terms)).get(partition);
    return listed?.error === "NONE" ? listed.offset : null;
  }

  /** Fetches from each leader that has no request in flight. */
  #ask(engine: KafkaEngine): void {
    const leaderOf = ({ topic, partition }: SourcePartition) =>
      engine.topic(topic)?.partitions[partition]?.leader ?? -1;
    for (const [leader, parts] of Map.groupBy(
      this.#parts.values().filter(({ next }) => next !== null),
      leaderOf,
    )) {
      if (leader < 0 || this.#asked.has(leader)) continue;
      for (const part of parts) {
        const { topicId, hasSubstituteId } = engine.topic(part.topic)!;
        if (part.follow(topicId, hasSubstituteId !== true))
          this.#reportLoss(part, "was deleted and recreated; the new topic is copied from its start");
      }
      const from = new Map(parts.map((part) => [part, part.next!]));
      const topics = Array.from(
        Map.groupBy(parts, ({ topic }) => topic),
        ([name, ofTopic]) => ({
          topic: engine.topic(name)!,
          positions: new Map(ofTopic.map((part) => [part.partition, part.next!])),
        }),
      );
      this.#asked.set(
        leader,
        this.#fetch(engine, leader, topics).then((read) => ({ leader, from, read })),
      );
    }
  }

  async #fetch(engine: KafkaEngine, leader: number, topics: readonly FetchTopic[]): Promise<Fetched["read"]> {
    const { isolation } = this.#consumer;
    const terms = { leader, topics, waitMs: WAIT_MS, bytes: FETCH_BYTES, isolation, signal: this.#context!.signal };
    const outcome = await fetchTopicsFromLeader(engine, terms);
    if (!outcome.ok) return null;
    // A topic that was recreated a moment ago has no backlog, so reading a backlog needs no second round trip. At
    // worst, a few records are copied early and then again in their place.
    const isSuspect = ({ error, divergesAt, records, next, end }: PartitionChunk) =>
      error === "OFFSET_OUT_OF_RANGE" || divergesAt !== null || (records.length > 0 && next.offset >= end);
    const suspects = topics
      .filter((_topic, at) => outcome.topics[at]!.chunks.some(isSuspect))
      .map(({ topic }) => topic);
    return suspects.length > 0 && (await isAnyRecreated(engine, leader, suspects)) ? null : outcome.topics;
  }

  /** An error in the log is also the task's `last_error`. */
  #reportLoss({ topic, partition }: SourcePartition, what: string): void {
    this.#context!.log("error", `${topic}-${partition} of ${this.#names.source} ${what}`);
  }

  async #wait(signal: AbortSignal, why: string): Promise<void> {
    if (performance.now() - this.#goodMs > RETRY_TIMEOUT_MS) {
      this.#goodMs = performance.now();
      throw new RetriableError(`cannot fetch from the source cluster ${this.#config["source.cluster.alias"]}: ${why}`);
    }
    await pause(PAUSE_MS, signal);
  }

  async #take(engine: KafkaEngine, { read, from }: Fetched): Promise<SourceRecord[]> {
    const records: SourceRecord[] = [];
    for (const { topic, chunks } of read ?? [])
      for (const chunk of chunks) {
        const key = `${topic}:${chunk.partition}`;
        const part = this.#parts.get(key)!;
        // Another leader, or another topic of this name, has been read since.
        if (part.next !== from.get(part)) continue;
        if (isForGood(chunk.error))
          this.#unreadable.set(part, `${topic}-${chunk.partition} cannot be read: ${chunk.error}`);
        else this.#unreadable.delete(part);
        if (chunk.divergesAt !== null) {
          if (chunk.divergesAt < part.next.offset)
            this.#reportLoss(part, `was truncated to offset ${chunk.divergesAt}; copying continues from there`);
          part.next = { offset: chunk.divergesAt, epoch: -1 };
        } else if (chunk.error === "OFFSET_OUT_OF_RANGE") await this.#restart(engine, part, part.next.offset);
        else if (chunk.error === "NONE") {
          part.next = chunk.next;
          if (chunk.records.length === 0) continue;
          for (const record of chunk.records) {
            part.given = part.sourceOffset(record.offset, chunk.next.epoch);
            records.push(this.#copy(part, record, part.given));
          }
          // A response has limited room, so a partition that got some is requested last.
          this.#parts.delete(key);
          this.#parts.set(key, part);
        }
      }
    return records;
  }

  /** The position is outside the log: retention was faster than the mirror, or the log is shorter than it was. */
  async #restart(engine: KafkaEngine, part: SourcePartition, wanted: number): Promise<void> {
    const offset = await this.#offsetAt(engine, part, EARLIEST);
    if (offset === null) return;
    if (offset <= wanted) this.#reportLoss(part, `now ends before offset ${wanted}; it is copied again from its start`);
    else if (part.given !== null)
      this.#reportLoss(part, `lost offsets ${wanted} to ${offset - 1} before they were copied`);
    part.next = { offset, epoch: -1 };
  }

  #copy(part: SourcePartition, { key, value, headers, timestampMs }: LogRecord, sourceOffset: Position): SourceRecord {
    return {
      topic: remoteTopic(part.topic, this.#names),
      partition: part.partition,
      key: { schema: BYTES, value: key },
      value: { schema: BYTES, value },
      headers: headers.map((header) => ({ key: header.key, schema: BYTES, value: header.value })),
      timestampMs,
      sourcePartition: this.#place(part),
      sourceOffset,
    };
  }

  /** Made when it is given: by then others may have gone before it, and its offset would take the place of theirs. */
  #syncRecord(sync: OffsetSync): SourceRecord {
    const part = this.#parts.get(`${sync.topic}:${sync.partition}`)!;
    const { key, value } = writeOffsetSync(sync);
    return {
      topic: offsetSyncsTopic(this.#names),
      partition: 0,
      key: { schema: BYTES, value: key },
      value: { schema: BYTES, value },
      sourcePartition: this.#place(part),
      // It says nothing new of how far the copy is.
      sourceOffset: part.given!,
    };
  }
}

const BYTES = { type: "bytes", optional: true } as const;
