/**
 * Fills a broker's rows for the groups it coordinates. Groups that the coordinator marked as changed are described once
 * per tick; group events are emitted immediately.
 */
import {
  commitColumns,
  commitKey,
  coordinatedColumns,
  coordinatorColumns,
  type GroupEvent,
  type GroupMemberInfo,
  type GroupState,
  type LiveTables,
  type Row,
  TOPICS_SHOWN,
} from "@vitrine/api";
import { type ContainedErrors, type NodeId, unreachable } from "@vitrine/core";
import { readAssignment, readSubscription } from "@vitrine/kafka-client/group-member";
import { byTopic } from "@vitrine/kafka-client";
import { revokingOf } from "@vitrine/operations";
import type { GroupTracker } from "../groups/group-tracker.ts";
import type { CoordinatedGroup, GroupNotice, NodeGroups } from "../source.ts";

/** The limit on events per coordinator change. Further groups are updated only in their rows. */
const MOVE_EVENTS_MAX = 50;

export class GroupFeed {
  readonly #tables: LiveTables;
  readonly #tracker: GroupTracker;
  readonly #groups: NodeGroups;
  readonly #selfId: NodeId;
  readonly #errors: ContainedErrors;
  /** Topics with a commit row, by group. */
  readonly #topics = new Map<string, readonly string[]>();
  /** The subscription of the last member that joined, by group. */
  readonly #lastTopics = new Map<string, readonly string[]>();
  readonly #stop: () => void;

  constructor(parts: {
    readonly tables: LiveTables;
    readonly tracker: GroupTracker;
    readonly groups: NodeGroups;
    readonly selfId: NodeId;
    readonly errors: ContainedErrors;
    readonly onEvents: (events: readonly GroupEvent[]) => void;
  }) {
    this.#tables = parts.tables;
    this.#tracker = parts.tracker;
    this.#groups = parts.groups;
    this.#selfId = parts.selfId;
    this.#errors = parts.errors;
    // Events fire during the broker's turn, so reading the group is deferred until after it.
    this.#stop = parts.groups.onEvent((notice) =>
      queueMicrotask(() => this.#errors.run("view", "group events", () => parts.onEvents(this.#eventsOf(notice)))),
    );
    for (const id of parts.groups.ids()) this.#show(id);
  }

  stop(): void {
    this.#stop();
  }

  refresh(): void {
    this.#showCoordinators();
    for (const id of this.#groups.takeChanged()) this.#show(id);
  }

  #showCoordinators(): void {
    const now = new Set<string>();
    for (const { partition, epoch } of this.#groups.loaded()) {
      now.add(String(partition));
      this.#put("coordinators", String(partition), coordinatorColumns.row({ partition, epoch }));
    }
    for (const row of this.#tables.snapshot("coordinators")) {
      const key = String(row[0]);
      if (!now.has(key)) this.#remove("coordinators", key);
    }
  }

  /** Member metadata comes from clients and may be invalid, so errors are contained per group. */
  #show(id: string): void {
    this.#errors.run("view", `group ${id}`, () => this.#describe(id));
  }

  #describe(id: string): void {
    const group = this.#groups.describe(id);
    if (group === null) {
      for (const topic of this.#topics.get(id) ?? []) this.#remove("commits", commitKey(id, topic));
      this.#topics.delete(id);
      this.#lastTopics.delete(id);
      this.#remove("coordinated", id);
      return;
    }
    this.#put("coordinated", id, coordinatedRow(group, this.#noteTopics(group)));
    const topics = Map.groupBy(group.offsets, (row) => row.topic);
    for (const [topic, rows] of topics) {
      const ordered = rows.toSorted((a, b) => a.partition - b.partition);
      const row = commitColumns.row({
        group: id,
        topic,
        coordinator_epoch: group.coordinatorEpoch,
        partitions: ordered.map((at) => at.partition),
        offsets: ordered.map((at) => at.offset),
        commit_ts: ordered.map((at) => at.commitTimestampMs),
        metadata: ordered.map((at) => at.metadata),
      });
      this.#put("commits", commitKey(id, topic), row);
    }
    for (const topic of this.#topics.get(id) ?? [])
      if (!topics.has(topic)) this.#remove("commits", commitKey(id, topic));
    this.#topics.set(id, [...topics.keys()]);
  }

  /** A subscription is known only once the group has chosen its protocol. Returns the last known one. */
  #noteTopics({ groupId, members }: CoordinatedGroup): readonly string[] {
    const newest = members.at(-1);
    const topics = (newest && readSubscription(newest.subscription)?.topics) ?? [];
    if (topics.length > 0) this.#lastTopics.set(groupId, topics.slice(0, TOPICS_SHOWN));
    return this.#lastTopics.get(groupId) ?? [];
  }

  #put(table: "coordinators" | "coordinated" | "commits", key: string, row: Row): void {
    if (this.#tables.set(table, key, row)) this.#tracker.take(this.#selfId, table, row);
  }

  #remove(table: "coordinators" | "coordinated" | "commits", key: string): void {
    if (this.#tables.remove(table, key)) this.#tracker.gone(this.#selfId, table, key);
  }

  #eventsOf(notice: GroupNotice): GroupEvent[] {
    switch (notice.type) {
      case "stateChanged": {
        const { from, to, generation, memberCount, reason } = notice;
        return [this.#event(notice.groupId, { state: to, from, generation, members: memberCount, reason })];
      }
      case "memberJoined": {
        const { groupId, memberId, clientId, reason } = notice;
        return [this.#event(groupId, { change: "member-joined", member: memberId, client_id: clientId, reason })];
      }
      case "memberLeft":
        return [this.#event(notice.groupId, { change: "member-left", member: notice.memberId, reason: notice.reason })];
      case "groupDeleted":
        return [this.#event(notice.groupId, { change: "deleted", state: "Dead", members: 0, reason: notice.reason })];
      case "loaded": {
        // Abandoned groups must not crowd out those in use, or fill the event history at each start.
        const isListed = (id: string) =>
          notice.groupIds.length <= MOVE_EVENTS_MAX || (this.#groups.describe(id)?.members.length ?? 0) > 0;
        const ids = notice.groupIds.values().filter(isListed).take(MOVE_EVENTS_MAX);
        return Array.from(ids, (id) => this.#event(id, { change: "coordinator" }));
      }
      case "unloaded":
        return [];
      default:
        return unreachable(notice);
    }
  }

  #event(group: string, fields: Partial<GroupEvent>): GroupEvent {
    const now = this.#groups.describe(group);
    if (now !== null) this.#noteTopics(now);
    return {
      type: "group",
      group,
      change: "state",
      state: now?.state ?? "Dead",
      from: null,
      generation: now?.generation ?? 0,
      members: now?.members.length ?? 0,
      coordinator: this.#selfId,
      member: null,
      client_id: null,
      reason: null,
      ...fields,
    };
  }
}

function coordinatedRow(group: CoordinatedGroup, lastTopics: readonly string[]): Row {
  return coordinatedColumns.row({
    group: group.groupId,
    coordinator_partition: group.coordinatorPartition,
    coordinator_epoch: group.coordinatorEpoch,
    state: group.state satisfies GroupState,
    state_since: group.stateSinceMs ?? null,
    type: group.type,
    protocol_type: group.protocolType,
    protocol: group.protocolName,
    generation: group.generation,
    members: JSON.stringify(group.members.map((member) => memberInfo(member, group.leaderId))),
    last_topics: lastTopics,
  });
}

function memberInfo(member: CoordinatedGroup["members"][number], leaderId: string | null): GroupMemberInfo {
  const read = (assignment: Uint8Array) => byTopic(readAssignment(assignment) ?? []);
  const [assigned, target] = [read(member.assignment), read(member.target)];
  return {
    member_id: member.memberId,
    instance_id: member.groupInstanceId,
    client_id: member.clientId,
    host: member.clientHost,
    session_timeout_ms: member.sessionTimeoutMs,
    rebalance_timeout_ms: member.rebalanceTimeoutMs,
    protocols: member.protocols,
    topics: readSubscription(member.subscription)?.topics ?? [],
    assigned,
    target,
    revoking: revokingOf(assigned, target),
    leader: member.memberId === leaderId,
  };
}
