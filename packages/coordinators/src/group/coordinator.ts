/**
 * The group coordinator for one partition of `__consumer_offsets`: a decide/apply state machine without I/O.
 *
 * Lifecycle: `replay` every committed record of the partition, then `start`. After that, each command, high watermark
 * update or tick returns records to append and responses to send. Call `stop` when leadership moves. State is never
 * rolled back: after a failed append, the coordinator is discarded and a new one replays the log.
 *
 * Replay rebuilds the durable state (durable-state.ts). The rest (parked requests, rebalances in progress, sessions) is
 * soft state, which members restore by rejoining.
 */
import { Offset, unreachable, type ErrorName, type Random, type Uuid } from "@vitrine/core";
import { ClassicGroup } from "./classic-group.ts";
import { EMPTY_CLUSTER, type ClusterView } from "./cluster-view.ts";
import {
  heartbeatConsumerGroup,
  joinConsumerGroup,
  leaveConsumerGroup,
  syncConsumerGroup,
} from "./commands/classic-members.ts";
import { commitOffsets } from "./commands/commit-offsets.ts";
import { commitTransactionOffsets } from "./commands/commit-transaction-offsets.ts";
import { consumerGroupHeartbeat } from "./commands/consumer-group-heartbeat.ts";
import { deleteGroups, expireOffsets, deleteOffsetsOfTopics } from "./commands/delete-groups.ts";
import { deleteOffsets } from "./commands/delete-offsets.ts";
import { describeConsumerGroups } from "./commands/describe-consumer-groups.ts";
import { describeGroups, listGroups } from "./commands/describe-groups.ts";
import { describeShareGroup } from "./commands/describe-share-group.ts";
import { endTransaction } from "./commands/end-transaction.ts";
import { fetchOffsets } from "./commands/fetch-offsets.ts";
import { heartbeat } from "./commands/heartbeat.ts";
import { joinGroup } from "./commands/join-group.ts";
import { leaveGroup } from "./commands/leave-group.ts";
import { shareGroupHeartbeat } from "./commands/share-group-heartbeat.ts";
import { alterShareOffsets, deleteShareOffsets, describeShareOffsets } from "./commands/share-offsets.ts";
import { readShareState, writeShareState } from "./commands/share-state.ts";
import { syncGroup } from "./commands/sync-group.ts";
import type { ConsumerGroup } from "./consumer-group/consumer-group.ts";
import { onMemberTimeout, startConsumers } from "./consumer-group/member-expiry.ts";
import { TopicRegexes, type CompileTopicRegex } from "./consumer-group/topic-regexes.ts";
import type { DecisionContext, Command, CommandType, Decision, DeletedTopic } from "./coordinator-types.ts";
import { consumerGroupView } from "./consumer-group/view.ts";
import { coordinatedGroup, type CoordinatedGroup } from "./group-view.ts";
import type { GroupLogEntry } from "./log-entry.ts";
import {
  respondToJoin,
  failSync,
  completeJoin,
  onInitialDelayExpired,
  onSyncTimeout,
  prepareRebalance,
  joinError,
  onSessionTimeout,
} from "./rebalance.ts";
import type { GroupCoordinatorSettings } from "./settings.ts";
import { Draft, Shard, type TimerEvent } from "./shard.ts";
import { syncShareTopics } from "./share-group/lifecycle.ts";
import { expireSession, startShareGroups } from "./share-group/membership.ts";

export interface GroupCoordinatorOptions {
  readonly settings: GroupCoordinatorSettings;
  readonly random: Random;
  /** Without it there are no topics to assign. */
  readonly cluster?: ClusterView;
  /** Without it, subscriptions by regular expression are rejected. */
  readonly compileTopicRegex?: CompileTopicRegex;
}

type Handlers = { [T in CommandType]: (draft: Draft, command: Command<T>) => void };

const HANDLERS: Handlers = {
  joinGroup,
  syncGroup,
  heartbeat,
  leaveGroup,
  commitOffsets,
  commitTransactionOffsets,
  endTransaction,
  fetchOffsets,
  deleteOffsets,
  describeGroups,
  listGroups,
  deleteGroups,
  consumerGroupHeartbeat,
  describeConsumerGroups,
  shareGroupHeartbeat,
  describeShareGroup,
  readShareState,
  writeShareState,
  describeShareOffsets,
  alterShareOffsets,
  deleteShareOffsets,
};

type MemberCommand = "joinGroup" | "syncGroup" | "heartbeat" | "leaveGroup";

/** The handlers for classic-protocol requests to a consumer group. */
const IN_CONSUMER_GROUPS: {
  [T in MemberCommand]: (draft: Draft, group: ConsumerGroup, command: Command<T>) => void;
} = {
  joinGroup: joinConsumerGroup,
  syncGroup: syncConsumerGroup,
  heartbeat: heartbeatConsumerGroup,
  leaveGroup: leaveConsumerGroup,
};

export class GroupCoordinator {
  readonly #shard: Shard;

  constructor(options: GroupCoordinatorOptions) {
    const compile: CompileTopicRegex = () => ({
      ok: false,
      reason: "this broker does not support regular expressions",
    });
    this.#shard = new Shard(options.settings, options.random, {
      cluster: options.cluster ?? EMPTY_CLUSTER,
      regexes: new TopicRegexes(options.compileTopicRegex ?? compile),
    });
  }

  /** Applies an entry during loading. Entries must be passed in log order. */
  replay(entry: GroupLogEntry): void {
    this.#shard.durable.applyCommitted(entry);
  }

  /** Activates the groups after loading. Every member gets a full session timeout. */
  start(context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      const { durable, groups, settings } = this.#shard;
      startConsumers(draft);
      startShareGroups(draft);
      for (const groupId of durable.groupIds()) {
        // The offsets belong to a consumer group, so no classic group is created for them.
        if (durable.consumers.get(groupId)) continue;
        const value = durable.metadataOf(groupId);
        const group = value ? ClassicGroup.load(groupId, value) : new ClassicGroup(groupId, context.wallMs);
        group.isVisible = true;
        groups.set(groupId, group);
        this.#shard.touch(groupId);
        for (const member of group.members.values())
          draft.scheduleSession(group, member.memberId, member.sessionTimeoutMs);
        if (group.members.size > settings.maxSize)
          prepareRebalance(draft, group, "the group is larger than group.max.size");
      }
      draft.scheduleRetention();
    });
  }

  decide<T extends CommandType>(command: { readonly type: T } & Command<T>, context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      const group = this.#consumersFor(draft, command as unknown as Command);
      if (group) IN_CONSUMER_GROUPS[command.type as MemberCommand](draft, group, command as never);
      else HANDLERS[command.type](draft, command);
    });
  }

  /** Deletes the offsets of deleted topics. */
  deleteOffsetsOfTopics(topics: readonly DeletedTopic[], context: DecisionContext): Decision {
    return this.#decide(context, (draft) => deleteOffsetsOfTopics(draft, topics));
  }

  /** Call it when topics are deleted or gain partitions. */
  syncShareTopics(context: DecisionContext): Decision {
    return this.#decide(context, syncShareTopics);
  }

  /** The topics for which a share group has state. */
  shareTopicIds(groupId: string): readonly Uuid[] {
    return [...(this.#shard.durable.shares.get(groupId)?.partitions.keys() ?? [])];
  }

  /** If false, `archivingSharePartitions` is empty. */
  get mayHaveArchivingRecords(): boolean {
    return this.#shard.durable.shares.mayHaveArchivingRecords;
  }

  /** The share partitions with failed records that are not in their dead-letter topic yet. */
  archivingSharePartitions(): readonly { groupId: string; topicId: Uuid; partition: number }[] {
    return this.#shard.durable.shares.archivingPartitions();
  }

  /** Completes the writes below the high watermark, which are committed. */
  advance(highWatermark: Offset, context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      for (const groupId of this.#shard.durable.advance(highWatermark)) {
        const group = this.#shard.groups.get(groupId);
        // This also covers commits whose request has already timed out.
        if (group) group.isVisible = true;
        this.#shard.touch(groupId);
      }
      this.#shard.settleUpTo(highWatermark, draft);
    });
  }

  tick(context: DecisionContext): Decision {
    return this.#decide(context, (draft) => {
      this.#shard.settleOverdue(draft);
      for (let due = this.#shard.timers.takeDue(context.nowMs); due; due = this.#shard.timers.takeDue(context.nowMs))
        this.#onTimer(draft, due);
    });
  }

  /** The monotonic time at which `tick` is due; null if no timer is set. */
  nextDeadlineMs(): number | null {
    const timer = this.#shard.timers.nextDeadlineMs();
    const write = this.#shard.nextWriteDeadlineMs();
    return timer === null || (write !== null && write < timer) ? write : timer;
  }

  /** Fails all pending requests with the error. The coordinator must not receive commands afterwards. */
  stop(error: ErrorName, context: DecisionContext): Decision {
    return this.#decide({ ...context, writeError: error }, (draft) => {
      for (const group of this.#shard.groups.values()) {
        group.transitionTo("Dead", context.wallMs);
        for (const member of group.members.values()) {
          respondToJoin(draft, member, joinError(error, member.memberId));
          failSync(draft, member, error);
        }
        this.#shard.touch(group.groupId);
      }
      this.#shard.settleAll(draft, error);
      this.#shard.groups.clear();
      this.#shard.deleting.clear();
    });
  }

  /** The names of all topics with offsets in any group. */
  topics(): ReadonlySet<string> {
    return this.#shard.durable.topics();
  }

  /** The number of records that a rewrite of the log would need. */
  get liveRecordCount(): number {
    return this.#shard.durable.liveRecordCount;
  }

  /** The records that recreate the durable state when they are replayed. */
  records(): Iterable<GroupLogEntry> {
    return this.#shard.durable.records();
  }

  /**
   * The current record for this record's key: null if it was deleted, and "unsettled" if an open transaction may change
   * it.
   */
  newest(record: GroupLogEntry): GroupLogEntry | null | "unsettled" {
    return this.#shard.durable.newest(record);
  }

  /** The ids of the groups that were changed or deleted since the last call. */
  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#shard.changed);
    this.#shard.changed.clear();
    return changed;
  }

  *ids(): Iterable<string> {
    const { groups, deleting } = this.#shard;
    for (const groupId of new Set([...groups.keys(), ...deleting.keys()]))
      if (this.#shard.visibleGroup(groupId)) yield groupId;
    for (const { groupId, isVisible } of this.#shard.durable.consumers.values()) if (isVisible) yield groupId;
  }

  /** The group with its committed offsets; null if it does not exist. */
  describe(groupId: string): CoordinatedGroup | null {
    const consumers = this.#shard.durable.consumers.get(groupId);
    if (consumers?.isVisible) return consumerGroupView(consumers, this.#shard, this.#shard.durable.offsetsOf(groupId));
    const group = this.#shard.visibleGroup(groupId);
    return group ? coordinatedGroup(group, this.#shard.durable.offsetsOf(groupId)) : null;
  }

  /**
   * The consumer group that a classic-protocol request addresses, if any. JoinGroup deletes an empty consumer group, so
   * that a classic group can replace it.
   */
  #consumersFor(draft: Draft, command: Command): ConsumerGroup | null {
    if (!Object.hasOwn(IN_CONSUMER_GROUPS, command.type)) return null;
    const groupId = "groupId" in command ? command.groupId : (command as Command<"joinGroup">).request.groupId;
    const group = this.#shard.durable.consumers.get(groupId);
    if (!group || group.members.size > 0 || command.type !== "joinGroup") return group ?? null;
    return draft.context.writeError === null ? null : group;
  }

  #decide(context: DecisionContext, body: (draft: Draft) => void): Decision {
    const draft = new Draft(this.#shard, context);
    body(draft);
    const { records, responses, events, messages } = draft;
    return { records, responses, events, messages };
  }

  #onTimer(draft: Draft, event: TimerEvent): void {
    if (event.type === "retention") return expireOffsets(draft);
    if (event.type === "consumerMember") return onMemberTimeout(draft, event);
    if (event.type === "shareSession") return expireSession(draft, event);
    if (event.type === "shareTopics") return syncShareTopics(draft);
    const group = this.#shard.groups.get(event.groupId);
    if (!group) return;
    switch (event.type) {
      case "initialRebalance":
        if (group.state === "PreparingRebalance") onInitialDelayExpired(draft, group, event.delayMs, event.remainingMs);
        return;
      case "rebalance":
        if (group.state === "PreparingRebalance") completeJoin(draft, group);
        return;
      case "pendingSync":
        return onSyncTimeout(draft, group, event.generation);
      case "session":
        return onSessionTimeout(draft, group, event.memberId);
      default:
        return unreachable(event);
    }
  }
}
