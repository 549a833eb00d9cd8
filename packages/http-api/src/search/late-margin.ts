/** Producers set timestamps, so a record before `until` may follow a later one: a search reads a margin past it. */
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fetchFromLeader } from "@vitrine/kafka-client";
import type { OffsetRange } from "@vitrine/operations";

const LATE_OFFSETS = 10_000;
const LATE_BYTES = 2 * 1024 * 1024;
const PARTITIONS_AT_ONCE = 8;

interface MarginRequest {
  readonly topic: TopicInfo;
  readonly ranges: ReadonlyMap<number, OffsetRange>;
  /** Each partition's first record at or after `until`. */
  readonly atTime: ReadonlyMap<number, Position>;
  readonly deadline: number;
}

/** Extends each range by its margin. The margin is limited in bytes, so it must be fetched to be measured. */
export async function withLateMargins(
  engine: Engine,
  request: MarginRequest,
): Promise<ReadonlyMap<number, OffsetRange>> {
  const ranges = new Map(request.ranges);
  const waiting = request.ranges.entries();
  const work = async () => {
    for (const [partition, { from, until }] of waiting) {
      const start = request.atTime.get(partition)?.offset ?? Infinity;
      const margin = { from: start, until: Math.min(until, start + LATE_OFFSETS) };
      ranges.set(partition, { from, until: await marginEnd(engine, request, partition, margin) });
    }
  };
  await Promise.all(Array.from({ length: PARTITIONS_AT_ONCE }, work));
  return ranges;
}

/**
 * If the margin cannot be measured, all of it is searched, so no record is missed. The search retries or reports
 * errors.
 */
async function marginEnd(
  engine: Engine,
  { topic, deadline }: MarginRequest,
  partition: number,
  { from, until }: OffsetRange,
): Promise<number> {
  const leader = topic.partitions[partition]?.leader ?? -1;
  let bytes = 0;
  for (let offset = from; offset < until && leader !== -1 && performance.now() < deadline;) {
    const outcome = await fetchFromLeader(engine, {
      topic,
      leader,
      positions: new Map([[partition, { offset, epoch: -1 }]]),
      waitMs: 0,
      bytes: LATE_BYTES - bytes,
      recordsMax: until - offset,
      // Aborted records cost the search as much to fetch as committed ones.
      isolation: "uncommitted",
    });
    const chunk = outcome.ok ? outcome.chunks[0] : undefined;
    if (chunk?.error !== "NONE" || chunk.next.offset <= offset) break;
    for (const record of chunk.records) {
      bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      for (const { key, value } of record.headers) bytes += key.length + (value?.length ?? 0);
      if (bytes >= LATE_BYTES) return Math.min(until, record.offset + 1);
    }
    offset = chunk.next.offset;
  }
  return until;
}
