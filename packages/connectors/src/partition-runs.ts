import type { TopicOffset } from "@vitrine/connect/plugin";

export interface Located {
  readonly original: TopicOffset;
}

/**
 * Splits a sink's records into the consecutive ones of one partition. A `put` has few such runs, so what a sink keeps
 * for each partition is looked up a few times, instead of once for each record.
 */
export function partitionRuns<One extends Located>(records: readonly One[]): One[][] {
  const runs: One[][] = [];
  for (let from = 0, to = 1; from < records.length; from = to++) {
    const first = records[from]!.original;
    while (to < records.length && isSamePartition(first, records[to]!.original)) to++;
    runs.push(records.slice(from, to));
  }
  return runs;
}

function isSamePartition(one: TopicOffset, other: TopicOffset): boolean {
  return one.partition === other.partition && one.topic === other.topic && one.topicId === other.topicId;
}
