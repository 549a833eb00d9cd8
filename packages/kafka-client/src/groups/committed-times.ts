/**
 * Looks up the timestamp of the record at a committed offset, which is the oldest unconsumed record of the partition.
 * Records are immutable, so each offset is read once and the most recently requested offsets are cached. If the offset
 * has no record (compacted, or a marker), the next record is used. The same read detects when only transaction markers
 * follow the offset, so that no record is waiting.
 */
import { type Ends, LAG_PROBE_RACK_ID, lagOf, LruMap, nextUnreadOffset, type NodeId } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fetchFromLeader } from "../read/fetch-leader.ts";

export interface TimeQuery {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Per fetch. */
const PARTITIONS_MAX = 50;
/** The first attempt is small, because the records of a quiet partition are spread over many data files. */
const FIRST_PARTITION_BYTES = 1024;
/** A partition with a larger first batch is fetched again alone, and the leader then returns at least one batch. */
const PARTITION_BYTES = 64 * 1024;
/** Entries per cache. Beyond that, the least recently used one is evicted. */
const CACHED_MAX = 20_000;

export class CommittedTimes {
  readonly #engine: Engine;
  /** Timestamps by topic id, partition and offset. Null if the batch has no timestamp. */
  readonly #timestamps = new LruMap<string, number | null>(CACHED_MAX);
  /** Topic id, partition, offset and leader epoch to the end of the record-free range that starts at that offset. */
  readonly #emptyUntil = new LruMap<string, number>(CACHED_MAX);

  readonly #isolation: "committed" | "uncommitted";

  /** With "committed", aborted records are skipped like markers. */
  constructor(engine: Engine, isolation: "committed" | "uncommitted" = "uncommitted") {
    this.#isolation = isolation;
    this.#engine = engine;
  }

  /** The cached timestamp; undefined if it has not been read. */
  known(query: TimeQuery): number | null | undefined {
    const key = this.#key(query);
    const time = key === null ? undefined : this.#timestamps.get(key);
    if (key !== null && time !== undefined) this.#timestamps.set(key, time);
    return time;
  }

  /** A group's lag in offsets, as Kafka counts it, but 0 if a read has shown that these offsets hold no record. */
  lagOf(at: Omit<TimeQuery, "offset">, committed: number | null, ends: Ends): number | null {
    const [lag, offset] = [lagOf(committed, ends), nextUnreadOffset(committed, ends)];
    if (lag === null || lag === 0 || offset === null) return lag;
    return this.skipMarkers({ topic: at.topic, partition: at.partition, offset }) >= offset + lag ? 0 : lag;
  }

  /** The first offset from the given one on that may hold a record: skips ranges that were read and had none. */
  skipMarkers(query: TimeQuery): number {
    const key = this.#emptyUntil.size === 0 ? null : this.#rangeKey(query);
    return (key === null ? undefined : this.#emptyUntil.get(key)) ?? query.offset;
  }

  /** Reads the timestamps that are not cached. Never rejects: those that cannot be read stay unknown. */
  async read(queries: readonly TimeQuery[]): Promise<void> {
    const open = queries.filter((query) => this.known(query) === undefined);
    const groups = new Map<string, { topic: TopicInfo; leader: NodeId; pending: TimeQuery[] }>();
    for (const query of open) {
      const topic = this.#engine.topic(query.topic);
      const leader = topic?.partitions[query.partition]?.leader ?? -1;
      if (topic === undefined || leader < 0) continue;
      const key = `${leader}/${query.topic}`;
      const group = groups.get(key) ?? { topic, leader, pending: [] };
      group.pending.push(query);
      groups.set(key, group);
    }
    await Promise.all(
      Array.from(groups.values(), async ({ topic, leader, pending }) => {
        for (const together of fetchesOf(pending)) {
          const larger = await this.#fetch(topic, leader, together, FIRST_PARTITION_BYTES);
          const missed = larger.length > 1 ? await this.#fetch(topic, leader, larger) : larger;
          for (const query of missed) await this.#fetch(topic, leader, [query]);
        }
      }),
    );
  }

  /** Returns the queries whose first record was not reached. */
  async #fetch(
    topic: TopicInfo,
    leader: NodeId,
    pending: readonly TimeQuery[],
    partitionBytes = PARTITION_BYTES,
  ): Promise<TimeQuery[]> {
    const outcome = await fetchFromLeader(this.#engine, {
      topic,
      leader,
      positions: new Map(pending.map((at) => [at.partition, { offset: this.skipMarkers(at), epoch: -1 }])),
      waitMs: 0,
      bytes: pending.length * partitionBytes,
      partitionBytes,
      isolation: this.#isolation,
      recordsMax: 1,
      rackId: LAG_PROBE_RACK_ID,
    });
    if (!outcome.ok) return [];
    const missed: TimeQuery[] = [];
    for (const query of pending) {
      const chunk = outcome.chunks.find((row) => row.partition === query.partition);
      if (chunk === undefined || chunk.error !== "NONE") continue;
      const record = chunk.records[0];
      const emptyUntil = record?.offset ?? chunk.next.offset;
      if (emptyUntil > query.offset) remember(this.#emptyUntil, this.#rangeKey(query, topic), emptyUntil);
      if (record !== undefined)
        remember(this.#timestamps, this.#key(query), record.timestampMs < 0 ? null : record.timestampMs);
      else if (chunk.end > emptyUntil) missed.push(query);
    }
    return missed;
  }

  /** By leader epoch too: after an unclean election, records may take the offsets of truncated markers. */
  #rangeKey({ topic: name, partition, offset }: TimeQuery, topic = this.#engine.topic(name)): string | null {
    if (topic === undefined) return null;
    return `${topic.topicId}/${partition}/${offset}/${topic.partitions[partition]?.leaderEpoch}`;
  }

  /** By topic id, because a recreated topic has other records. */
  #key({ topic, partition, offset }: TimeQuery): string | null {
    const id = this.#engine.topic(topic)?.topicId;
    return id === undefined ? null : `${id}/${partition}/${offset}`;
  }
}

function remember<Value>(cache: Map<string, Value>, key: string | null, value: Value): void {
  if (key !== null) cache.set(key, value);
}

/** A fetch has one offset per partition, so further offsets of the same partition go into later fetches. */
function fetchesOf(pending: readonly TimeQuery[]): TimeQuery[][] {
  const fetches: TimeQuery[][] = [];
  const seen = new Map<number, number>();
  for (const query of pending) {
    const round = seen.get(query.partition) ?? 0;
    seen.set(query.partition, round + 1);
    (fetches[round] ??= []).push(query);
  }
  return fetches.flatMap((fetch) =>
    Array.from({ length: Math.ceil(fetch.length / PARTITIONS_MAX) }, (_, at) =>
      fetch.slice(at * PARTITIONS_MAX, (at + 1) * PARTITIONS_MAX),
    ),
  );
}
