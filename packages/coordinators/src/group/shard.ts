/** A coordinator's state for its partition: in-memory groups, durable state, timers and pending writes. */
import { invariant, randomUuid, uuidToBytes, type ErrorName, type Offset, type Random } from "@vitrine/core";
import { ClassicGroup } from "./classic-group.ts";
import type { ClassicGroupState } from "./classic-group-state.ts";
import type { ClassicMember } from "./classic-member.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { TopicRegexes } from "./consumer-group/topic-regexes.ts";
import type { CommandResponse, DecisionContext, GroupEvent, Token } from "./coordinator-types.ts";
import { DurableState } from "./durable-state.ts";
import type { GroupLogEntry } from "./log-entry.ts";
import type { GroupCoordinatorSettings } from "./settings.ts";
import { Timers } from "./timers.ts";

export type TimerEvent =
  | {
      readonly type: "initialRebalance";
      readonly groupId: string;
      readonly delayMs: number;
      readonly remainingMs: number;
    }
  | { readonly type: "rebalance"; readonly groupId: string }
  | { readonly type: "pendingSync"; readonly groupId: string; readonly generation: number }
  | { readonly type: "session"; readonly groupId: string; readonly memberId: string }
  | {
      readonly type: "consumerMember";
      readonly groupId: string;
      readonly memberId: string;
      readonly timeout: MemberTimeout;
      /** The member's epoch when the timeout was scheduled. */
      readonly epoch: number;
    }
  | { readonly type: "shareSession"; readonly groupId: string; readonly memberId: string }
  | { readonly type: "shareTopics" }
  | { readonly type: "retention" };

/** In UTF-8 at most 30,000 bytes; Kafka's strings have at most 32,767. */
const PREFIX_CHARACTERS_MAX = 10_000;
/** Maximum size of `changed`. */
const CHANGED_MAX = 100_000;

/**
 * Called once: with null when the records are committed, or with an error. After an error they may still be committed.
 */
export type Settle = (draft: Draft, error: ErrorName | null) => void;

interface Write {
  readonly endOffset: Offset;
  readonly deadlineMs: number;
  settle: Settle | null;
}

export class Shard {
  readonly settings: GroupCoordinatorSettings;
  readonly random: Random;
  readonly cluster: ClusterView;
  readonly regexes: TopicRegexes;
  readonly durable = new DurableState();
  readonly groups = new Map<string, ClassicGroup>();
  /** Groups whose deletion is not committed yet. They are still listed and described. */
  readonly deleting = new Map<string, ClassicGroup>();
  readonly timers = new Timers<TimerEvent>();
  /** The ids of the groups that changed since the live views last read this set. */
  readonly changed = new Set<string>();
  /** The callbacks that wait for a commit, in offset order. */
  #writes: Write[] = [];
  /** The end of the last record that is not committed; null if all are. */
  #lastWriteEnd: Offset | null = null;

  constructor(
    settings: GroupCoordinatorSettings,
    random: Random,
    { cluster, regexes }: Pick<Shard, "cluster" | "regexes">,
  ) {
    this.settings = settings;
    this.random = random;
    this.cluster = cluster;
    this.regexes = regexes;
  }

  /** Marks a group as changed. The set overflows only if no view reads it, and a new view lists all groups anyway. */
  touch(groupId: string): void {
    if (this.changed.size >= CHANGED_MAX) this.changed.clear();
    this.changed.add(groupId);
  }

  /** The classic group as ListGroups and DescribeGroups report it. */
  visibleGroup(groupId: string): ClassicGroup | undefined {
    const group = this.groups.get(groupId);
    return group?.isVisible ? group : this.deleting.get(groupId);
  }

  /** Generates an unused member id. A long name is truncated, so that the id fits in a Kafka string. */
  newMemberId(group: ClassicGroup, name: string): string {
    const prefix = name.slice(0, PREFIX_CHARACTERS_MAX).toWellFormed();
    for (;;) {
      const memberId = `${prefix}-${randomUuidText(this.random)}`;
      if (!group.members.has(memberId) && !group.pendingJoins.has(memberId)) return memberId;
    }
  }

  await(write: Write): void {
    this.#writes.push(write);
    this.recordAppend(write.endOffset);
  }

  recordAppend(endOffset: Offset): void {
    this.#lastWriteEnd = endOffset;
  }

  /** Settles the writes that the high watermark has passed. */
  settleUpTo(committedOffset: Offset, draft: Draft): void {
    if (this.#lastWriteEnd !== null && this.#lastWriteEnd <= committedOffset) this.#lastWriteEnd = null;
    while (this.#writes.length > 0 && this.#writes[0]!.endOffset <= committedOffset) {
      const { settle } = this.#writes.shift()!;
      settle?.(draft, null);
    }
  }

  /** Fails the writes whose deadline has passed. Their records may still be committed. */
  settleOverdue(draft: Draft): void {
    for (const write of this.#writes) {
      if (write.deadlineMs > draft.context.nowMs) return;
      const { settle } = write;
      write.settle = null;
      settle?.(draft, "REQUEST_TIMED_OUT");
    }
  }

  settleAll(draft: Draft, error: ErrorName): void {
    this.#lastWriteEnd = null;
    for (const { settle } of this.#writes.splice(0)) settle?.(draft, error);
  }

  nextWriteDeadlineMs(): number | null {
    return this.#writes.find((write) => write.settle !== null)?.deadlineMs ?? null;
  }

  get lastWriteEnd(): Offset | null {
    return this.#lastWriteEnd;
  }
}

/** Collects the records and responses of one decision. */
export class Draft {
  readonly shard: Shard;
  readonly context: DecisionContext;
  readonly records: GroupLogEntry[] = [];
  readonly responses: CommandResponse[] = [];
  readonly events: GroupEvent[] = [];
  readonly messages: string[] = [];

  constructor(shard: Shard, context: DecisionContext) {
    this.shard = shard;
    this.context = context;
  }

  respond(token: Token, body: unknown): void {
    this.responses.push({ token, body });
  }

  emit(event: GroupEvent): void {
    this.events.push(event);
    this.shard.touch(event.groupId);
  }

  /**
   * Appends all records or none, and calls `settle` when they are committed. Without records it is called immediately.
   */
  write(records: readonly GroupLogEntry[], settle: Settle): void {
    const { writeError, nowMs } = this.context;
    if (records.length === 0 || writeError !== null) return settle(this, records.length === 0 ? null : writeError);
    for (const record of records) {
      this.records.push(record);
      this.shard.durable.applyAppended(record, this.endOffset);
    }
    this.shard.await({ endOffset: this.endOffset, deadlineMs: nowMs + this.shard.settings.commitTimeoutMs, settle });
  }

  /** Appends to a writable partition, applying each record before taking the next. `afterWrites` waits for them. */
  append(records: Iterable<GroupLogEntry>): void {
    invariant(this.context.writeError === null, "records were appended to a partition that is not writable");
    for (const record of records) {
      this.records.push(record);
      this.shard.durable.applyAppended(record, this.endOffset);
      this.shard.recordAppend(this.endOffset);
    }
  }

  /** Calls `settle` once all records appended so far are committed, which may be immediately. */
  afterWrites(settle: Settle): void {
    const endOffset = this.shard.lastWriteEnd;
    if (endOffset === null) return settle(this, null);
    this.shard.await({ endOffset, deadlineMs: this.context.nowMs + this.shard.settings.commitTimeoutMs, settle });
  }

  get endOffset(): Offset {
    return (this.context.nextOffset + this.records.length) as Offset;
  }

  transition(group: ClassicGroup, to: ClassicGroupState, reason: string): void {
    const from = group.state;
    group.transitionTo(to, this.context.wallMs);
    this.emitStateChange(group, from, reason);
  }

  emitStateChange(group: ClassicGroup, from: ClassicGroupState, reason: string): void {
    const { groupId, state: to, generation } = group;
    this.emit({ type: "stateChanged", groupId, from, to, generation, memberCount: group.members.size, reason });
  }

  newGroup(groupId: string): ClassicGroup {
    const group = new ClassicGroup(groupId, this.context.wallMs);
    invariant(!this.shard.groups.has(groupId), `group ${groupId} already exists`);
    this.shard.groups.set(groupId, group);
    return group;
  }

  /** Removes a group that was created for an offset commit that stored nothing. */
  dropIfUnused(group: ClassicGroup): void {
    const isUsed = group.members.size > 0 || group.pendingJoins.size > 0;
    if (!isUsed && !this.shard.durable.hasOffsets(group.groupId)) this.dropGroup(group);
  }

  /** Removes the group from memory and cancels its timers. */
  dropGroup(group: ClassicGroup): void {
    const { groupId } = group;
    for (const memberId of [...group.members.keys(), ...group.pendingJoins.keys()]) this.cancelSession(group, memberId);
    this.cancelRebalance(group);
    this.cancelPendingSync(group);
    if (this.shard.groups.get(groupId) === group) this.shard.groups.delete(groupId);
    this.shard.touch(groupId);
  }

  memberLeft(group: ClassicGroup, member: ClassicMember, reason: string): void {
    const { memberId, groupInstanceId } = member;
    this.cancelSession(group, memberId);
    this.emit({ type: "memberLeft", groupId: group.groupId, memberId, groupInstanceId, reason });
  }

  scheduleSession(group: ClassicGroup, memberId: string, timeoutMs: number): void {
    const { groupId } = group;
    this.#schedule(sessionKey(groupId, memberId), timeoutMs, { type: "session", groupId, memberId });
  }

  cancelSession({ groupId }: ClassicGroup, memberId: string): void {
    this.shard.timers.cancel(sessionKey(groupId, memberId));
  }

  scheduleRebalance({ groupId }: ClassicGroup, timeoutMs: number): void {
    this.#schedule(`rebalance ${groupId}`, timeoutMs, { type: "rebalance", groupId });
  }

  scheduleInitialRebalance({ groupId }: ClassicGroup, delayMs: number, remainingMs: number): void {
    this.#schedule(`rebalance ${groupId}`, delayMs, { type: "initialRebalance", groupId, delayMs, remainingMs });
  }

  cancelRebalance({ groupId }: ClassicGroup): void {
    this.shard.timers.cancel(`rebalance ${groupId}`);
  }

  schedulePendingSync({ groupId, generation, rebalanceTimeoutMs }: ClassicGroup): void {
    this.#schedule(`sync ${groupId}`, rebalanceTimeoutMs, { type: "pendingSync", groupId, generation });
  }

  cancelPendingSync({ groupId }: ClassicGroup): void {
    this.shard.timers.cancel(`sync ${groupId}`);
  }

  scheduleRetention(): void {
    this.#schedule("retention", this.shard.settings.offsetsRetentionCheckIntervalMs, { type: "retention" });
  }

  #schedule(key: string, inMs: number, event: TimerEvent): void {
    this.shard.timers.schedule(key, this.context.nowMs + inMs, event);
  }
}

/** A UUID of version 4 in the form that Java's `UUID.randomUUID` prints. */
function randomUuidText(random: Random): string {
  const bytes = uuidToBytes(randomUuid(random));
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

/** A group id may contain any character, so its length marks where the member id begins. */
function sessionKey(groupId: string, memberId: string): string {
  return `session ${groupId.length} ${groupId} ${memberId}`;
}

/**
 * What a consumer group member must do in time: send a heartbeat ("session"), or acknowledge a revocation
 * ("rebalance"). A classic-protocol member must send JoinGroup after REBALANCE_IN_PROGRESS ("join"), and then SyncGroup
 * ("sync").
 */
export type MemberTimeout = "session" | "rebalance" | "join" | "sync";
