/**
 * Makes one consistent picture of a partition from reports that were read at different moments. The metadata, the
 * groups and this process's subscribers are read first, and then all brokers at once, so any follower may have been
 * read before or after its leader. Under a steady flow of writes, the raw numbers contradict each other most of the
 * time. The picture is therefore cut back to a state that the partition has really passed through:
 *
 * - A follower that was read later has records that the leader's report lacks. They are left out.
 * - An in-sync follower that was read earlier lacks records below the leader's high watermark. The high watermark is
 *   lowered to what it had. That is no lower than the real one when the reads began, so it never moves backwards from
 *   one snapshot to the next, and never falls below a commit that was read before.
 */
import type { BatchOutline, LogOutline, PartitionLogs, ReplicaLog } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { divergenceOf } from "./divergence.ts";
import { groupsOf, type MemberStartOf, readersOf } from "./partition-consumers.ts";
import type { BrokerReport, ReplicaReport, Subscribers, TopicGroup } from "./reports.ts";

export interface PartitionSources {
  readonly metadata: Pick<PartitionInfo, "partition" | "leader" | "leaderEpoch" | "replicas" | "isr">;
  /** Without the brokers that did not respond. */
  readonly reports: ReadonlyMap<NodeId, BrokerReport>;
  readonly groups: readonly TopicGroup[];
  readonly memberStartOf?: MemberStartOf;
  /** Those of a gateway. A broker's own are in its report. */
  readonly subscribers: readonly Subscribers[];
}

export function mergePartition(sources: PartitionSources): PartitionLogs {
  const { metadata, reports, groups, memberStartOf, subscribers } = sources;
  const { partition } = metadata;
  const own = new Map<NodeId, ReplicaReport>();
  for (const broker of metadata.replicas) {
    const report = reports.get(broker)?.replicas.find((replica) => replica.partition === partition);
    if (report) own.set(broker, report);
  }
  // A broker may hear of an election before this process does. An isolated one never does, and still claims to lead.
  const newest = [metadata, ...own.values()].reduce((a, b) => (b.leaderEpoch > a.leaderEpoch ? b : a));
  const elected = own.get(newest.leader);
  const leader = elected?.isLeader && elected.leaderEpoch === newest.leaderEpoch ? elected : null;
  // The metadata was read before the followers. One that has joined the ISR only since then may have reported a log
  // that was still far behind, and must not pull the high watermark back.
  const isInSync = (broker: NodeId) => metadata.isr.includes(broker) && leader?.isr.includes(broker) !== false;
  const reported = new Map(
    [...own].map(([broker, log]) => [broker, reportedLog(broker, isInSync(broker), log, leader)]),
  );
  const cut = leader && cutOf(leader, [...reported.values()]);
  const ends = { logStart: cut?.logStart ?? null, end: cut?.highWatermark ?? null };
  const replicas = metadata.replicas.map((broker): ReplicaLog => {
    const known = reported.get(broker);
    if (known) return known;
    const unknown = unknownLog(broker, isInSync(broker));
    const report = reports.get(broker);
    if (!report || !leader || !cut) return unknown;
    const told =
      report.logEnds.find((one) => one.partition === partition) ??
      leader.followerEnds.find((one) => one.broker === broker);
    // Every in-sync replica has the records below the high watermark.
    const logEnd = unknown.in_sync ? Math.max(told?.logEnd ?? 0, cut.highWatermark) : told?.logEnd;
    return { ...unknown, source: "leader", log_end: logEnd === undefined ? null : Math.min(logEnd, leader.logEnd) };
  });
  const overHttp = [subscribers, ...Array.from(reports.values(), (report) => report.subscribers)].flat();
  return {
    partition,
    leader: newest.leader,
    leader_epoch: newest.leaderEpoch,
    log_start: ends.logStart,
    last_stable_offset: cut?.lastStableOffset ?? null,
    high_watermark: ends.end,
    replicas,
    ...groupsOf({ partition, groups, memberStartOf }, ends),
    ...readersOf({ partition, leader, replicas: [...own.values()], subscribers: overHttp, groups }, ends),
  };
}

function cutOf(leader: ReplicaReport, replicas: readonly ReplicaLog[]) {
  const replicated = replicas
    .filter((replica) => replica.in_sync)
    .flatMap(({ log_end, durable_end, diverges_at }) =>
      [log_end, durable_end, diverges_at].map((at) => at ?? Infinity),
    );
  const highWatermark = Math.min(leader.highWatermark, leader.logEnd, ...replicated);
  const logStart = Math.min(leader.logStart, highWatermark);
  const lastStableOffset = Math.min(Math.max(leader.lastStableOffset, logStart), highWatermark);
  return { logStart, lastStableOffset, highWatermark };
}

function reportedLog(broker: NodeId, isInSync: boolean, log: ReplicaReport, leader: ReplicaReport | null): ReplicaLog {
  const divergesAt = leader && divergenceOf(log, leader);
  const logEnd = leader && divergesAt === null ? Math.min(log.logEnd, leader.logEnd) : log.logEnd;
  const { durableEnd, discarded, outline, writers } = log;
  return {
    broker,
    in_sync: isInSync,
    source: "replica",
    acts_as_leader: log.isLeader,
    log_start: Math.min(log.logStart, logEnd),
    log_end: logEnd,
    durable_end: durableEnd === null ? null : Math.min(durableEnd, logEnd),
    diverges_at: divergesAt,
    discarded: discarded && {
      from: discarded.from,
      to: discarded.to,
      age_ms: discarded.ageMs,
      acknowledged: discarded.acknowledged,
      exact: discarded.isExact,
    },
    outline: outline && outlineBelow(outline, logEnd),
    writers:
      writers?.map(({ clientId, acks, lastOffset, ageMs }) => ({
        client_id: clientId,
        acks,
        last_offset: lastOffset,
        age_ms: ageMs,
      })) ?? null,
  };
}

function unknownLog(broker: NodeId, isInSync: boolean): ReplicaLog {
  return {
    broker,
    in_sync: isInSync,
    source: "none",
    acts_as_leader: false,
    log_start: null,
    log_end: null,
    durable_end: null,
    diverges_at: null,
    discarded: null,
    outline: null,
    writers: null,
  };
}

/** `end` is the leader's log end, so it divides no batch. A transaction whose marker is cut off is open again. */
function outlineBelow(outline: LogOutline, end: number): LogOutline {
  if (outline.to <= end) return outline;
  const reopened = new Set<number | null>();
  const batches: BatchOutline[] = [];
  for (const batch of outline.batches.toReversed()) {
    if (batch.base_offset >= end) {
      if (batch.marker !== null) reopened.add(batch.producer_id);
      continue;
    }
    if (batch.marker !== null) reopened.delete(batch.producer_id);
    const isOpen = batch.transaction !== null && reopened.has(batch.producer_id);
    batches.push(isOpen ? { ...batch, transaction: "open" } : batch);
  }
  return { from: Math.min(outline.from, end), to: end, batches: batches.toReversed() };
}
