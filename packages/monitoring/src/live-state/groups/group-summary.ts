/** Sums up a group's partitions as its row in `groups`, with its health, and as the header of its own view. */
import { isUnavailable, type GroupFields, type GroupViewInfo, MEMBERS_SHOWN, TOPICS_SHOWN } from "@vitrine/api";
import { type NodeId, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { NodeTracker } from "../nodes/node-tracker.ts";
import type { TrackedGroup } from "./group-tracker.ts";
import type { GroupEnds } from "./group-ends.ts";
import { type GroupHealth, type MeasuredGroup, notEvaluated } from "./measured-group.ts";
import type { PartitionProgress } from "./partition-progress.ts";

export interface GroupSummaryParts {
  readonly ends: GroupEnds;
  /** Undefined if this server evaluates no problem list. */
  readonly healthOf: (group: MeasuredGroup) => GroupHealth | undefined;
  /** The coordinator of a `__consumer_offsets` partition, or -1 if it is unreachable. */
  readonly coordinatorOf: (partition: number, reporter: NodeId) => NodeId;
}

const OFFSETS_TOPIC = "__consumer_offsets";

/**
 * Returns the partition's leader, or the reporting broker if the metadata lacks the partition. Returns -1 if that
 * broker cannot serve clients.
 */
export function reachableCoordinator(
  { engine, nodes }: { readonly engine: Engine; readonly nodes: NodeTracker },
  partition: number,
  reporter: NodeId,
): NodeId {
  const leader = engine.topic(OFFSETS_TOPIC)?.partitions[partition]?.leader ?? reporter;
  const state = leader < 0 ? "down" : nodes.stateOf(leader);
  return state !== null && isUnavailable(state) ? -1 : leader;
}

/** A group's row, and the statuses of its partitions in the order of `progress`. */
export interface GroupSummary {
  readonly fields: GroupFields;
  readonly statuses: GroupHealth["statuses"];
}

export function summarize(
  parts: GroupSummaryParts,
  { id, fields, members, node, commits: offsets }: TrackedGroup,
  progress: readonly PartitionProgress[],
  nowMs: number,
): GroupSummary {
  const commits = progress.flatMap((at) => at.commit?.commitMs ?? []);
  const commitMs = Math.max(0, ...commits) || null;
  const topics = [...new Set(progress.map((at) => at.topic))].sort();
  const coordinator = parts.coordinatorOf(fields.coordinator_partition, node);
  const selfAssigned = fields.protocol_type === "" ? topics : [];
  const measured: MeasuredGroup = {
    id,
    state: fields.state,
    stateSinceMs: fields.state_since,
    members: members.length,
    hasCoordinator: coordinator >= 0,
    partitions: progress,
    omitted: selfAssigned.flatMap((topic) => [...parts.ends.unreadPartitions(topic, offsets.get(topic))]).length,
    commitMs,
    hasCommits: commits.length > 0,
    nowMs,
  };
  const health = parts.healthOf(measured) ?? notEvaluated(measured);
  const lags = progress.flatMap((at) => at.lag ?? []);
  const hasPartitions = progress.length > 0 || health.hasUnmeasuredLag;
  const lag = hasPartitions && lags.length === 0 ? null : lags.reduce((sum, one) => sum + one, 0);
  // Null if any timestamp is unknown, because that partition may have the largest time lag.
  const longest = (field: "lagS" | "behindS") => {
    const seconds = progress.flatMap((at) => at[field] ?? []);
    return seconds.length < lags.length || lag === null ? null : Math.max(0, ...seconds);
  };
  const worst = progress.reduce<PartitionProgress | null>(
    (most, at) => ((at.lag ?? 0) > (most?.lag ?? 0) ? at : most),
    null,
  );
  const row: GroupFields = {
    id,
    state: fields.state,
    state_since: fields.state_since,
    type: fields.type,
    protocol_type: fields.protocol_type,
    protocol: fields.protocol,
    generation: fields.generation,
    members: members.length,
    coordinator,
    topics: topics.slice(0, TOPICS_SHOWN),
    topics_count: topics.length,
    partitions: progress.length,
    lag,
    worst_lag: worst?.lag ?? null,
    worst: worst === null ? null : partitionKey(worst.topic, worst.partition),
    lag_s: longest("lagS"),
    behind_s: longest("behindS"),
    commit_ts: commitMs,
    level: health.level,
    verdict: health.verdict,
    // A flat copy. The text was concatenated, and would retain each of its parts.
    verdict_text: JSON.parse(JSON.stringify(health.text)) as string,
    drain_s: health.drainS,
    blocked_by: health.blockedBy,
  };
  return { fields: row, statuses: health.statuses };
}

export function infoOf(group: TrackedGroup, summary: GroupFields, history: GroupViewInfo["history"]): GroupViewInfo {
  const members = group.members.toSorted(
    (a, b) => a.client_id.localeCompare(b.client_id) || a.member_id.localeCompare(b.member_id),
  );
  return {
    group: group.id,
    summary,
    coordinator_partition: group.fields.coordinator_partition < 0 ? null : group.fields.coordinator_partition,
    members: members.slice(0, MEMBERS_SHOWN),
    members_omitted: Math.max(0, members.length - MEMBERS_SHOWN),
    history,
  };
}

export function noGroup(id: string): GroupViewInfo {
  return { group: id, summary: null, coordinator_partition: null, members: [], members_omitted: 0, history: [] };
}
