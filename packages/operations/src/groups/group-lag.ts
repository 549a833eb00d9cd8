/** Computes consumer lag in offsets, and in seconds from the timestamp of the record at the committed offset. */
import { awaitedTopics, compareText, type Ends, mayHaveRecords, nextUnreadOffset } from "@vitrine/core";
import type { GroupLagReply, PartitionLag } from "@vitrine/api";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";
import type { GroupTimes } from "./group-times.ts";
import { logBounds } from "../topics/log-bounds.ts";

/** A partition has no end offset if its leader does not respond in this time. */
const OFFSETS_MS = 2_000;

/** Fetches the log bounds of all topics in parallel. Topics that do not exist are omitted. */
export async function endsOf(
  admin: Admin,
  wanted: ReadonlyMap<string, ReadonlySet<number>>,
): Promise<Map<string, Map<number, Ends>>> {
  const found = new Map<string, Map<number, Ends>>();
  await Promise.all(
    Array.from(wanted, async ([name, partitions]) => {
      const topic = admin.engine.topic(name);
      if (topic === undefined) return;
      const existing = [...partitions].filter((partition) => topic.partitions[partition] !== undefined);
      found.set(name, await logBounds(admin, topic, existing, OFFSETS_MS));
    }),
  );
  return found;
}

/** Seconds since a time, to the millisecond; a producer's clock may be ahead. */
export function secondsSince(timeMs: number, nowMs: number): number {
  return Math.max(0, nowMs - timeMs) / 1_000;
}

/** The offset at which a member began to fetch a partition, or null if that is unknown. */
export type StartOffsetOf = (
  group: string,
  at: { readonly topic: string; readonly partition: number; readonly member: string },
) => number | null;

/** What only a server that follows the cluster knows. */
export interface LiveLagFacts {
  readonly startOffsetOf?: StartOffsetOf | undefined;
  /** The longest time for which the record at an offset can have been in the log. */
  readonly longestWaitS?: ((topic: string, partition: number, offset: number) => number) | undefined;
}

/** The lag of a group, in its committed and its assigned partitions, and in those that wait for its members. */
export async function groupLag(
  admin: Admin,
  group: GroupDescription,
  times: GroupTimes,
  nowMs: () => number,
  { startOffsetOf, longestWaitS }: LiveLagFacts = {},
): Promise<GroupLagReply> {
  const committed = await admin.fetchOffsets(group.group);
  const rows = new Map<string, { topic: string; partition: number; committed: number | null; metadata: string }>();
  for (const { topic, partition, offset, metadata } of committed)
    rows.set(`${topic}/${partition}`, { topic, partition, committed: offset, metadata });
  const owners = new Map<string, { memberId: string; clientId: string }>();
  for (const member of group.members) {
    for (const [topic, partitions] of Object.entries(member.assigned)) {
      for (const partition of partitions) {
        const key = `${topic}/${partition}`;
        owners.set(key, member);
        if (!rows.has(key)) rows.set(key, { topic, partition, committed: null, metadata: "" });
      }
    }
  }
  const wanted = new Map<string, Set<number>>();
  for (const { topic, partition } of rows.values()) wanted.set(topic, (wanted.get(topic) ?? new Set()).add(partition));
  for (const topic of awaitedTopics(group, group.members, wanted.keys()))
    wanted.set(topic, new Set(admin.engine.topic(topic)?.partitions.keys()));
  const ends = await endsOf(admin, wanted);
  for (const [topic, ofTopic] of ends)
    for (const [partition, offsets] of ofTopic)
      if (!rows.has(`${topic}/${partition}`) && mayHaveRecords(offsets))
        rows.set(`${topic}/${partition}`, { topic, partition, committed: null, metadata: "" });
  const bounds = (row: { topic: string; partition: number }) =>
    ends.get(row.topic)?.get(row.partition) ?? { logStart: null, end: null };
  const position = (row: { topic: string; partition: number; committed: number | null }) => {
    const member = owners.get(`${row.topic}/${row.partition}`)?.memberId ?? "";
    return row.committed ?? startOffsetOf?.(group.group, { ...row, member }) ?? null;
  };
  const waiting = [...rows.values()].flatMap((row) => {
    const offset = nextUnreadOffset(position(row), bounds(row));
    return (times.lagOf(row, position(row), bounds(row)) ?? 0) > 0 && offset !== null ? [{ ...row, offset }] : [];
  });
  await times.read(waiting);
  const now = nowMs();
  const partitions = [...rows.entries()].map(([key, row]): PartitionLag => {
    const lag = times.lagOf(row, position(row), bounds(row));
    const offset = nextUnreadOffset(position(row), bounds(row));
    const time = lag === null || lag === 0 || offset === null ? undefined : times.waitingSinceMs({ ...row, offset });
    const isAborted = offset !== null && times.hasOnlyAborted({ ...row, offset }, bounds(row));
    const ageS = lag === 0 || isAborted ? 0 : time === undefined || time === null ? null : secondsSince(time, now);
    return {
      topic: row.topic,
      partition: row.partition,
      committed: row.committed,
      end: bounds(row).end,
      lag,
      lag_seconds: ageS,
      behind_seconds: ageS && Math.min(ageS, longestWaitS?.(row.topic, row.partition, offset ?? 0) ?? Infinity),
      lost:
        row.committed === null || offset === null ? 0 : bounds(row).logStart === null ? null : offset - row.committed,
      member_id: owners.get(key)?.memberId ?? null,
      client_id: owners.get(key)?.clientId ?? null,
      ...(row.metadata === "" ? {} : { metadata: row.metadata }),
    };
  });
  partitions.sort((a, b) => compareText(a.topic, b.topic) || a.partition - b.partition);
  return { group: group.group, state: group.state, ...totals(partitions), partitions };
}

function totals(rows: readonly PartitionLag[]): Pick<GroupLagReply, "lag" | "lag_seconds" | "lost" | "worst"> {
  const lags = rows.flatMap((row) => (row.lag === null ? [] : [{ ...row, lag: row.lag }]));
  const seconds = rows.flatMap((row) => row.lag_seconds ?? []);
  const worst = lags.reduce<(typeof lags)[number] | null>(
    (most, row) => (row.lag > (most?.lag ?? 0) ? row : most),
    null,
  );
  return {
    lag: rows.length > 0 && lags.length === 0 ? null : lags.reduce((sum, row) => sum + row.lag, 0),
    lag_seconds: rows.length > 0 && seconds.length === 0 ? null : Math.max(0, ...seconds),
    lost: rows.reduce((sum, row) => sum + (row.lost ?? 0), 0),
    worst: worst === null ? null : { topic: worst.topic, partition: worst.partition, lag: worst.lag },
  };
}
