/** Counts dead jobs. A dead-letter topic may hold other records too, so it is read once and the counts are cached. */
import { LruMap } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { KafkaError } from "@vitrine/kafka-client";
import { handledCount } from "./handled.ts";
import {
  type DeadLetterTarget,
  existingTopic,
  type OffsetRange,
  type PendingRange,
  pendingRanges,
} from "./progress.ts";
import { readDeadLetters } from "./read.ts";

const FETCHES_PER_CALL = 16;
const SEGMENTS_MAX = 64;
const CACHED_PARTITIONS_MAX = 10_000;

/** Offsets that were read, and the number of the queue's dead letters among them. */
interface Segment {
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

/**
 * By topic id, partition and queue, least recently used first; the segments are ascending. Committed records do not
 * change, so callers share it. Each caller is still authorized, by its requests for the offsets.
 */
const cache = new LruMap<string, readonly Segment[]>(CACHED_PARTITIONS_MAX);

/**
 * The dead letters that have not been redriven. Each call reads a bounded part of what is new, and counts every unread
 * offset as a job, so after a large backlog the count is an upper bound for some calls. Null if it is unknown.
 */
export async function countDeadJobs(engine: Engine, target: DeadLetterTarget): Promise<number | null> {
  const topic = await existingTopic(engine, target.deadLetterTopic);
  if (topic === null) return 0;
  try {
    return await countRanges(engine, target.queue, topic, await pendingRanges(engine, target.queue, topic, 0));
  } catch (error) {
    if (error instanceof KafkaError) return null;
    throw error;
  }
}

export async function countRanges(engine: Engine, queue: string, topic: TopicInfo, ranges: readonly PendingRange[]) {
  let fetches = 0;
  let total = 0;
  for (const range of ranges) {
    const key = `${topic.topicId}/${range.partition}/${queue}`;
    const segments = (cache.get(key) ?? []).filter(({ from, to }) => from >= range.from && to <= range.to);
    for (let gap = firstGap(segments, range); gap !== null && fetches < FETCHES_PER_CALL; fetches++) {
      const { letters, next } = await readDeadLetters(engine, queue, topic, gap, 0);
      if (next === gap.from) break;
      segments.splice(gap.index, 0, { from: gap.from, to: next, count: letters.length });
      gap = firstGap(segments, range);
    }
    total += segments.reduce((count, segment) => count - (segment.to - segment.from - segment.count), 0);
    total += range.to - range.from - handledCount(range);
    cache.set(key, compact(segments));
  }
  // Compaction may have removed handled dead letters.
  return Math.max(0, total);
}

/** The first unread part of the range, and the index that its segment will have. */
function firstGap(segments: readonly Segment[], range: OffsetRange): (OffsetRange & { index: number }) | null {
  for (let index = 0; index <= segments.length; index++) {
    const from = segments[index - 1]?.to ?? range.from;
    const to = segments[index]?.from ?? range.to;
    if (from < to) return { partition: range.partition, from, to, index };
  }
  return null;
}

/** Merges the smallest neighbours, because a segment is read again when redrive or retention moves into it. */
function compact(segments: Segment[]): Segment[] {
  while (segments.length > SEGMENTS_MAX) {
    const spans = segments
      .slice(1)
      .map((next, index) => (segments[index]!.to === next.from ? next.to - segments[index]!.from : Infinity));
    const index = spans.indexOf(Math.min(...spans));
    const [first, second] = [segments[index]!, segments[index + 1]!];
    if (first.to !== second.from) segments.pop();
    else segments.splice(index, 2, { from: first.from, to: second.to, count: first.count + second.count });
  }
  return segments;
}
