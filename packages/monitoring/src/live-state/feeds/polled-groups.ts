import {
  commitColumns,
  commitKey,
  coordinatedColumns,
  coordinatorColumns,
  GROUP_STATES,
  type GroupDetail,
  type GroupMemberInfo,
  type GroupState,
} from "@vitrine/api";
import { groupPartition, type NodeId, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, type Committed, type ListedGroup } from "@vitrine/kafka-client";
import { groupDetail } from "@vitrine/operations";
import type { LiveCluster } from "../live-cluster.ts";

const OFFSETS_TOPIC = "__consumer_offsets";
/** With more groups than this, they are polled in rotation. */
const GROUPS_PER_ROUND = 50;
const CONCURRENCY = 8;
/** ACLs usually hide the offsets topic. All groups are then filed under this partition, with this as its leader. */
const UNKNOWN = -1;
const UNKNOWN_PARTITION = { partition: UNKNOWN, epoch: 0 };

/** A group's state at its last poll. */
interface Known {
  readonly state: string;
  stateSinceMs: number;
  /**
   * Each partition's committed offset and when it was first observed, because OffsetFetch returns no commit time. That
   * is 0 for the offsets of the group's first poll, which may be months old.
   */
  readonly commits: Map<string, { readonly offset: number; readonly seenMs: number }>;
  readonly topics: ReadonlySet<string>;
}

/** Fills the group tracker by polling the coordinators in turn. */
export class PolledGroups {
  readonly #cluster: LiveCluster;
  readonly #engine: Engine;
  readonly #known = new Map<string, Known>();
  #next = 0;

  constructor(parts: { readonly cluster: LiveCluster; readonly engine: Engine }) {
    this.#cluster = parts.cluster;
    this.#engine = parts.engine;
  }

  async round(): Promise<void> {
    const partitions = this.#engine.topic(OFFSETS_TOPIC)?.partitions ?? [];
    const tracker = this.#cluster.groups;
    const list = await new Admin(this.#engine).listGroups();
    if (partitions.length === 0) tracker.take(UNKNOWN, "coordinators", coordinatorColumns.row(UNKNOWN_PARTITION));
    // A higher epoch would tell the tracker that the new leader has reported all its groups, and it would drop the
    // others. Here the leader may still be loading them, or their turn may be several rounds away. So a group keeps its
    // last state until it is read again, and only the list below removes it.
    for (const { partition, leader } of partitions)
      if (leader >= 0) tracker.take(leader, "coordinators", coordinatorColumns.row({ partition, epoch: 0 }));
    // Share groups have no committed offsets; /queues reports them.
    const groups = list.groups.filter(({ type }) => type !== "share");
    const listed = new Map(groups.map((group) => [group.group, group]));
    // An unlisted group counts as deleted only if all brokers responded.
    if (list.unavailable.length === 0)
      for (const id of this.#known.keys()) if (!listed.has(id)) this.#forget(id, partitions.length);
    const due = this.#nextBatch(groups);
    for (let at = 0; at < due.length; at += CONCURRENCY)
      await Promise.all(due.slice(at, at + CONCURRENCY).map((group) => this.#read(group)));
  }

  #nextBatch(groups: readonly ListedGroup[]): readonly ListedGroup[] {
    if (groups.length <= GROUPS_PER_ROUND) return groups;
    const first = this.#next % groups.length;
    this.#next = first + GROUPS_PER_ROUND;
    return [...groups.slice(first), ...groups.slice(0, first)].slice(0, GROUPS_PER_ROUND);
  }

  async #read({ group: id, coordinator }: ListedGroup): Promise<void> {
    const admin = new Admin(this.#engine);
    const [found, committed] = await Promise.all([admin.findGroup(id), admin.fetchOffsets(id)]).catch(
      () => [null, []] as const,
    );
    if (found !== null)
      this.#show({ found: groupDetail(found), committed, coordinator, ...this.#coordinatorPartitionOf(id) });
  }

  #coordinatorPartitionOf(id: string): { readonly partition: number; readonly epoch: number } {
    const partitions = this.#engine.topic(OFFSETS_TOPIC)?.partitions ?? [];
    const info = partitions[groupPartition(id, partitions.length)];
    return info === undefined ? UNKNOWN_PARTITION : { partition: info.partition, epoch: Math.max(0, info.leaderEpoch) };
  }

  #show(reported: {
    readonly found: Omit<GroupDetail, "lag">;
    readonly committed: readonly Committed[];
    readonly coordinator: NodeId;
    readonly partition: number;
    readonly epoch: number;
  }): void {
    const { found, committed, coordinator, partition, epoch } = reported;
    const id = found.group;
    const nowMs = Date.now();
    const before = this.#known.get(id);
    const stateSinceMs = before?.state === found.state ? before.stateSinceMs : nowMs;
    const row = coordinatedColumns.row({
      group: id,
      coordinator_partition: partition,
      coordinator_epoch: epoch,
      state: stateOf(found.state),
      state_since: before === undefined ? null : stateSinceMs,
      type: found.type,
      protocol_type: found.protocol_type,
      protocol: found.protocol,
      generation: 0,
      members: JSON.stringify(found.members.map(memberInfo)),
      last_topics: [],
    });
    const { groups } = this.#cluster;
    groups.take(coordinator, "coordinated", row);
    const tracked = groups.get(id);
    if (tracked) tracked.polledMs = nowMs;
    const commits: Known["commits"] = new Map();
    const topics = Map.groupBy(committed, ({ topic }) => topic);
    for (const [topic, rows] of topics) {
      const seen = rows.map(({ partition: p, offset }) => {
        const held = before?.commits.get(partitionKey(topic, p));
        const commit = held?.offset === offset ? held : { offset, seenMs: before === undefined ? 0 : nowMs };
        commits.set(partitionKey(topic, p), commit);
        return commit.seenMs;
      });
      groups.take(
        coordinator,
        "commits",
        commitColumns.row({
          group: id,
          topic,
          coordinator_epoch: epoch,
          partitions: rows.map((at) => at.partition),
          offsets: rows.map((at) => at.offset),
          commit_ts: seen,
          metadata: rows.map((at) => at.metadata),
        }),
      );
    }
    const leader = partition === UNKNOWN ? UNKNOWN : coordinator;
    for (const topic of before?.topics ?? [])
      if (!topics.has(topic)) groups.gone(leader, "commits", commitKey(id, topic));
    this.#known.set(id, { state: found.state, stateSinceMs, commits, topics: new Set(topics.keys()) });
  }

  #forget(id: string, partitionCount: number): void {
    this.#known.delete(id);
    const leader = this.#engine.topic(OFFSETS_TOPIC)?.partitions[groupPartition(id, partitionCount)]?.leader ?? UNKNOWN;
    this.#cluster.groups.gone(leader, "coordinated", id);
  }
}

/** An unknown state from a newer Kafka version is treated as rebalancing. */
function stateOf(text: string): GroupState {
  return GROUP_STATES.find((state) => state === text) ?? "PreparingRebalance";
}

function memberInfo(member: GroupDetail["members"][number]): GroupMemberInfo {
  const { member_id, instance_id, client_id, host, topics, assigned, target, revoking } = member;
  return {
    member_id,
    instance_id,
    client_id,
    host,
    // Group descriptions do not include these.
    session_timeout_ms: 0,
    rebalance_timeout_ms: 0,
    protocols: [],
    topics,
    assigned,
    target,
    revoking,
    leader: false,
  };
}
