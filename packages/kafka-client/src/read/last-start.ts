/** Finds where the last N records of each partition start, by fetching the windows that `LastRecords` requests. */
import type { Engine, TopicInfo } from "@vitrine/engine";
import { fetchFromLeader } from "./fetch-leader.ts";
import { LastRecords } from "./last-records.ts";

/** Bytes of one look at the partitions of a leader together, and of one of many partitions at least. */
const LOOK_BYTES = 1024 * 1024;
const PARTITION_BYTES_MIN = 64 * 1024;

export interface LastQuestion {
  readonly topic: TopicInfo;
  /** Partition to where its log begins and ends. */
  readonly logs: ReadonlyMap<number, { readonly logStart: number; readonly end: number }>;
  readonly count: number;
  readonly isolation: "committed" | "uncommitted";
  /** performance.now() at which what was found must do. */
  readonly deadline: number;
}

/** Partition to the offset of the first of its last N records. Where a leader does not answer in time, what is missing is counted in offsets. */
export async function lastStarts(engine: Engine, question: LastQuestion): Promise<ReadonlyMap<number, number>> {
  const { topic, logs, count, deadline } = question;
  const searches = new Map(
    Array.from(logs, ([partition, { logStart, end }]) => [partition, new LastRecords(count, logStart, end)]),
  );
  while (performance.now() < deadline) {
    const open = [...searches].filter(([, search]) => search.start === null);
    if (open.length === 0) break;
    const byLeader = Map.groupBy(open, ([partition]) => topic.partitions[partition]?.leader ?? -1);
    await Promise.all(Array.from(byLeader, ([leader, group]) => look(engine, question, leader, new Map(group))));
  }
  return new Map(Array.from(searches, ([partition, search]) => [partition, search.start ?? search.giveUp()]));
}

async function look(
  engine: Engine,
  { topic, isolation }: LastQuestion,
  leader: number,
  searches: ReadonlyMap<number, LastRecords>,
): Promise<void> {
  const outcome = await fetchFromLeader(engine, {
    topic,
    leader,
    positions: new Map(Array.from(searches, ([partition, { at }]) => [partition, { offset: at, epoch: -1 }])),
    waitMs: 0,
    bytes: LOOK_BYTES,
    partitionBytes: Math.max(PARTITION_BYTES_MIN, Math.floor(LOOK_BYTES / searches.size)),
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
    // Of many partitions those that found no room in the answer are asked again; where it is empty there is nothing.
    else if (moved.length === 0) search.nothing();
  }
}
