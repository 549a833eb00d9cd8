/**
 * Looks up the timestamp of the record at a committed offset, which is the oldest unconsumed record of the partition.
 * Records are immutable, so each offset is read once and the most recently requested offsets are cached. If the offset
 * has no record (compacted, or a marker), the next record is used. The same read detects when only transaction markers
 * follow the offset, so that no record is waiting.
 */
import { LAG_PROBE_RACK_ID, type NodeId, type Ends, firstWaiting, lagOf } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { fetchFromLeader } from "@vitrine/kafka-client";

/** One question: when was the record written that stands at this offset? */
export interface TimeQuestion {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Partitions of one topic asked of a leader in one fetch. */
const PARTITIONS_MAX = 50;
/** Enough for the first batch of each; where it is larger, the partition is asked for by itself, and Kafka then gives one batch at least. */
const PARTITION_BYTES = 64 * 1024;
/** A group of so many partitions is kept whole; at the bound what was asked for longest ago goes. */
const KEPT_MAX = 20_000;

export class CommittedTimes {
  readonly #engine: Engine;
  /** Topic id, partition and offset to milliseconds since 1970; null: its batch has no time. Oldest question first. */
  readonly #kept = new Map<string, number | null>();
  /** Topic id, partition, offset and leader epoch to the end of the record-free range that starts at that offset. */
  readonly #emptyUntil = new Map<string, number>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** What is known already; undefined where it must be read. */
  known(question: TimeQuestion): number | null | undefined {
    const key = this.#key(question);
    const time = key === null ? undefined : this.#kept.get(key);
    if (key !== null && time !== undefined) {
      this.#kept.delete(key);
      this.#kept.set(key, time);
    }
    return time;
  }

  /** A group's lag in offsets, as Kafka counts it, but 0 if a read has shown that these offsets hold no record. */
  lagOf(at: Omit<TimeQuestion, "offset">, committed: number | null, ends: Ends): number | null {
    const [lag, offset] = [lagOf(committed, ends), firstWaiting(committed, ends)];
    if (lag === null || lag === 0 || offset === null) return lag;
    return this.#skipMarkers({ topic: at.topic, partition: at.partition, offset }) >= offset + lag ? 0 : lag;
  }

  /** The first offset from the given one on that may hold a record: skips ranges that were read and had none. */
  #skipMarkers(question: TimeQuestion): number {
    const key = this.#emptyUntil.size === 0 ? null : this.#rangeKey(question);
    return (key === null ? undefined : this.#emptyUntil.get(key)) ?? question.offset;
  }

  /** Reads those that are not known. Rejects never: what cannot be read now stays unknown. */
  async read(questions: readonly TimeQuestion[]): Promise<void> {
    const open = questions.filter((question) => this.known(question) === undefined);
    const groups = new Map<string, { topic: TopicInfo; leader: NodeId; asked: TimeQuestion[] }>();
    for (const question of open) {
      const topic = this.#engine.topic(question.topic);
      const leader = topic?.partitions[question.partition]?.leader ?? -1;
      if (topic === undefined || leader < 0) continue;
      const key = `${leader}/${question.topic}`;
      const group = groups.get(key) ?? { topic, leader, asked: [] };
      group.asked.push(question);
      groups.set(key, group);
    }
    await Promise.all(
      Array.from(groups.values(), async ({ topic, leader, asked }) => {
        for (const together of fetchesOf(asked)) {
          const missed = await this.#fetch(topic, leader, together);
          for (const question of missed) await this.#fetch(topic, leader, [question]);
        }
      }),
    );
  }

  /** Those whose first batch did not fit. */
  async #fetch(topic: TopicInfo, leader: NodeId, asked: readonly TimeQuestion[]): Promise<TimeQuestion[]> {
    const outcome = await fetchFromLeader(this.#engine, {
      topic,
      leader,
      positions: new Map(asked.map((at) => [at.partition, { offset: this.#skipMarkers(at), epoch: -1 }])),
      waitMs: 0,
      bytes: asked.length * PARTITION_BYTES,
      partitionBytes: PARTITION_BYTES,
      isolation: "uncommitted",
      recordsMax: 1,
      rackId: LAG_PROBE_RACK_ID,
    });
    if (!outcome.ok) return [];
    const missed: TimeQuestion[] = [];
    for (const question of asked) {
      const chunk = outcome.chunks.find((row) => row.partition === question.partition);
      if (chunk === undefined || chunk.error !== "NONE") continue;
      const record = chunk.records[0];
      const emptyUntil = record?.offset ?? chunk.next.offset;
      if (emptyUntil > question.offset) setBounded(this.#emptyUntil, this.#rangeKey(question, topic), emptyUntil);
      if (record !== undefined)
        setBounded(this.#kept, this.#key(question), record.timestampMs < 0 ? null : record.timestampMs);
      else if (chunk.end > emptyUntil && asked.length > 1) missed.push(question);
    }
    return missed;
  }

  /** By leader epoch too: after an unclean election, records may take the offsets of truncated markers. */
  #rangeKey({ topic: name, partition, offset }: TimeQuestion, topic = this.#engine.topic(name)): string | null {
    if (topic === undefined) return null;
    return `${topic.topicId}/${partition}/${offset}/${topic.partitions[partition]?.leaderEpoch}`;
  }

  /** By topic id: a topic that is deleted and made again has other records. */
  #key({ topic, partition, offset }: TimeQuestion): string | null {
    const id = this.#engine.topic(topic)?.topicId;
    return id === undefined ? null : `${id}/${partition}/${offset}`;
  }
}

function setBounded<Value>(cache: Map<string, Value>, key: string | null, value: Value): void {
  if (key === null) return;
  cache.set(key, value);
  if (cache.size > KEPT_MAX) for (const oldest of cache.keys()) if (cache.delete(oldest)) break;
}

/** A fetch reads each partition from one offset: groups that stand at others in it are asked for in the fetches after it. */
function fetchesOf(asked: readonly TimeQuestion[]): TimeQuestion[][] {
  const fetches: TimeQuestion[][] = [];
  const seen = new Map<number, number>();
  for (const question of asked) {
    const round = seen.get(question.partition) ?? 0;
    seen.set(question.partition, round + 1);
    (fetches[round] ??= []).push(question);
  }
  return fetches.flatMap((fetch) =>
    Array.from({ length: Math.ceil(fetch.length / PARTITIONS_MAX) }, (_, at) =>
      fetch.slice(at * PARTITIONS_MAX, (at + 1) * PARTITIONS_MAX),
    ),
  );
}
