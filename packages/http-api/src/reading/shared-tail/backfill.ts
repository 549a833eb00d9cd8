/** Extends a feed's buffers back to readers' positions, and has the leaders check the epochs of these (TL5). */
import type { Position } from "@vitrine/core";
import { fetchFromLeader, type PartitionChunk } from "@vitrine/kafka-client";
import type { PartitionBuffer } from "./state/partition-buffer.ts";
import { readSharedBatch, type SharedRecord } from "./state/shared-record.ts";
import type { Positions } from "../reader/reader-state.ts";
import type { TailFeed } from "./tail-feed.ts";

interface Fill {
  readonly buffer: PartitionBuffer;
  readonly from: Position;
  next: Position;
  records: readonly SharedRecord[];
  sizeBytes: number;
}

const FETCHES_MAX = 8;
const FETCH_BYTES = 1024 * 1024;
/** More records than this never fit in a buffer. */
const OFFSETS_MAX = 30_000;

/** Each partition is read once from the lowest position, which serves all the others. */
export async function backfill(feed: TailFeed, readers: readonly Positions[], deadlineMs: number): Promise<void> {
  const fills = new Map<number, Fill>();
  const rejected = new Set<string>();
  for (let round = 0; round < FETCHES_MAX && !feed.isStopped && performance.now() < deadlineMs; round++) {
    for (const [buffer, from] of lowestUncovered(feed, readers, rejected))
      if (!fills.has(buffer.partition))
        fills.set(buffer.partition, { buffer, from, next: from, records: [], sizeBytes: 0 });
    if (fills.size === 0) return;
    const chunks = await fetchNext(feed, [...fills.values()], deadlineMs);
    if (feed.isStopped) return;
    for (const [partition, fill] of fills) {
      const outcome = apply(feed, fill, chunks.get(partition));
      if (outcome !== "incomplete") fills.delete(partition);
      if (outcome === "rejected") rejected.add(nameOf(partition, fill.from));
    }
  }
  for (const fill of fills.values()) raiseFloor(fill);
}

/** Ignores readers that cannot be attached anyway. */
function lowestUncovered({ state }: TailFeed, readers: readonly Positions[], rejected: ReadonlySet<string>) {
  const lowest = new Map<PartitionBuffer, Position>();
  for (const positions of readers) {
    const uncovered = [...positions].filter(([partition, at]) => !state.buffers.get(partition)!.covers(at));
    const isReachable = uncovered.every(([partition, at]) => {
      const { floor, head } = state.buffers.get(partition)!;
      const isNear = at.offset >= Math.max(floor, head.offset - OFFSETS_MAX) && at.offset <= head.offset;
      return isNear && !rejected.has(nameOf(partition, at));
    });
    if (!isReachable) continue;
    for (const [partition, at] of uncovered) {
      const buffer = state.buffers.get(partition)!;
      if (at.offset < (lowest.get(buffer)?.offset ?? Infinity)) lowest.set(buffer, at);
    }
  }
  return lowest;
}

async function fetchNext(feed: TailFeed, fills: readonly Fill[], deadlineMs: number) {
  const { engine, isolation } = feed;
  const topic = engine.topicById(feed.topic.topicId) ?? feed.topic;
  const signal = AbortSignal.timeout(Math.max(1, Math.ceil(deadlineMs - performance.now())));
  const terms = { topic, isolation, signal, waitMs: 0, bytes: FETCH_BYTES, recordsMax: OFFSETS_MAX };
  const byLeader = Map.groupBy(fills, ({ buffer }) => topic.partitions[buffer.partition]!.leader);
  byLeader.delete(-1);
  const outcomes = await Promise.all(
    Array.from(byLeader, ([leader, group]) => {
      const positions = new Map(group.map(({ buffer, next }) => [buffer.partition, next]));
      return fetchFromLeader(engine, { ...terms, leader, positions, readBatch: readSharedBatch });
    }),
  );
  const chunks = outcomes.flatMap((outcome) => (outcome.ok ? outcome.chunks : []));
  return new Map(chunks.map((chunk) => [chunk.partition, chunk]));
}

function apply(feed: TailFeed, fill: Fill, chunk: PartitionChunk | undefined): "complete" | "incomplete" | "rejected" {
  if (chunk?.error !== "NONE" || chunk.divergesAt !== null) return "rejected";
  const { buffer } = fill;
  const records = (chunk.records as readonly SharedRecord[]).filter(({ offset }) => offset < buffer.start);
  fill.records = fill.records.concat(records);
  fill.next = chunk.next;
  for (const record of records) fill.sizeBytes += record.sizeBytes;
  const { start } = buffer;
  feed.host.reserve(records);
  if (buffer.start !== start || (fill.sizeBytes > 0 && buffer.sizeBytes + fill.sizeBytes > feed.host.partitionBytes)) {
    raiseFloor(fill);
    return "rejected";
  }
  if (fill.next.offset < start) return "incomplete";
  buffer.prepend(fill.from.offset, fill.records);
  feed.confirm(buffer, fill.from);
  feed.confirm(buffer, fill.next);
  return "complete";
}

/** Later attempts go back half as far as this one got, so that few of them fail. */
function raiseFloor({ buffer, from, next }: Fill): void {
  const span = Math.max(0, Math.min(next.offset, buffer.start) - from.offset);
  buffer.floor = Math.max(buffer.floor, buffer.start - Math.floor(span / 2));
}

function nameOf(partition: number, { offset, epoch }: Position): string {
  return `${partition}:${offset}@${epoch}`;
}
