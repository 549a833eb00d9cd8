/** Finds where the last N records of each partition start, by fetching the windows that `LastRecords` requests. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fetchFromLeader } from "./fetch-leader.ts";
import { LastRecords } from "./last-records.ts";

/** The limit for a leader's response, and the smallest share of it that a partition gets. */
const FETCH_BYTES = 1024 * 1024;
const PARTITION_BYTES_MIN = 64 * 1024;

interface LastQuery {
  readonly topic: TopicInfo;
  readonly logs: ReadonlyMap<number, { readonly logStart: number; readonly end: number }>;
  readonly count: number;
  readonly isolation: "committed" | "uncommitted";
  /** The `performance.now()` at which the search ends with an estimate. */
  readonly deadline: number;
}

/** If a leader does not respond in time, the records that were not found are assumed to have no gaps. */
export async function lastStarts(engine: Engine, query: LastQuery): Promise<ReadonlyMap<number, number>> {
  const { topic, logs, count, deadline } = query;
  const searches = new Map(
    Array.from(logs, ([partition, { logStart, end }]) => [partition, new LastRecords(count, logStart, end)]),
  );
  while (performance.now() < deadline) {
    const open = [...searches].filter(([, search]) => search.start === null);
    if (open.length === 0) break;
    const byLeader = Map.groupBy(open, ([partition]) => topic.partitions[partition]?.leader ?? -1);
    await Promise.all(Array.from(byLeader, ([leader, group]) => fetchWindows(engine, query, leader, new Map(group))));
  }
  return new Map(Array.from(searches, ([partition, search]) => [partition, search.start ?? search.giveUp()]));
}

async function fetchWindows(
  engine: Engine,
  { topic, isolation }: LastQuery,
  leader: number,
  searches: ReadonlyMap<number, LastRecords>,
): Promise<void> {
  const outcome = await fetchFromLeader(engine, {
    topic,
    leader,
    positions: new Map(Array.from(searches, ([partition, { at }]) => [partition, { offset: at, epoch: -1 }])),
    waitMs: 0,
    bytes: FETCH_BYTES,
    partitionBytes: Math.max(PARTITION_BYTES_MIN, Math.floor(FETCH_BYTES / searches.size)),
    isolation,
  });
  const chunks = new Map(outcome.ok ? outcome.chunks.map((chunk) => [chunk.partition, chunk]) : []);
  const moved = [...searches].filter(([partition, { at }]) => (chunks.get(partition)?.next.offset ?? at) > at);
  for (const [partition, search] of searches) {
    const chunk = chunks.get(partition);
    if (chunk === undefined || chunk.error !== "NONE") search.giveUp();
    else if (chunk.next.offset > search.at)
      search.take(
        chunk.records.map((record) => record.offset),
        chunk.next.offset,
      );
    // A partition may have found no room in the response. Only an empty response shows that it has no records.
    else if (moved.length === 0) search.nothing();
  }
}
