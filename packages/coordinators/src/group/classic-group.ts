/**
 * A classic group: its members, generation, leader and state (`ClassicGroup.java`).
 *
 * Invariants: the leader is a member, unless the group is empty; all members have the group's protocol type and at
 * least one protocol in common; a group instance id belongs to one member; the generation never decreases.
 */
import { invariant, type ErrorName, SmallMap } from "@vitrine/core";
import type { GroupMetadataValue } from "@vitrine/protocol/types";
import { isValidTransition, type ClassicGroupState } from "./classic-group-state.ts";
import { metadataFor, voteOf, type ClassicMember, type MemberProtocol } from "./classic-member.ts";
import { subscribedTopicsOf } from "./subscription.ts";

/** The protocol type of consumers; Connect has its own. */
const CONSUMER = "consumer";

export class ClassicGroup {
  readonly groupId: string;
  readonly members = new SmallMap<string, ClassicMember>();
  /** The ids that were returned with MEMBER_ID_REQUIRED and have not joined yet (KIP-394). */
  readonly pendingJoins = new SmallMap<string, true>();
  /** Members of this generation that have not sent SyncGroup (KAFKA-12890). */
  readonly pendingSyncs = new SmallMap<string, true>();
  /** `group.instance.id` to member id. */
  readonly staticMembers = new SmallMap<string, string>();
  /** Wall clock; null if the group was loaded from a record version without this timestamp. */
  stateSinceMs: number | null;
  protocolType: string | null = null;
  protocolName: string | null = null;
  generation = 0;
  leaderId: string | null = null;
  /** Whether a member has joined during the current initial rebalance delay. */
  newMemberAdded = false;
  /** A static leader restarted in this generation, so it does not know which partitions were assigned. */
  hasLeaderSkippedAssignment = false;
  /** The group is listed and described only once one of its records is committed. */
  isVisible = false;
  #state: ClassicGroupState = "Empty";
  #previous: ClassicGroupState = "Dead";
  /** The topics that this generation subscribes to; null if they are unknown. */
  #subscribedTopics: ReadonlySet<string> | null = null;

  constructor(groupId: string, stateSinceMs: number | null) {
    this.groupId = groupId;
    this.stateSinceMs = stateSinceMs;
  }

  /**
   * Restores a group from its last record. That has only the selected protocol; members send the others when they
   * rejoin.
   */
  static load(groupId: string, value: GroupMetadataValue): ClassicGroup {
    const sinceMs = value.currentStateTimestamp < 0 ? null : value.currentStateTimestamp;
    const group = new ClassicGroup(groupId, sinceMs);
    group.generation = value.generation;
    group.protocolType = value.protocolType || null;
    group.protocolName = value.protocol;
    group.leaderId = value.leader;
    group.isVisible = true;
    for (const member of value.members) {
      group.add({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        protocolType: value.protocolType,
        rebalanceTimeoutMs: member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
        sessionTimeoutMs: member.sessionTimeout,
        protocols: [{ name: value.protocol ?? "", metadata: member.subscription }],
        assignment: member.assignment,
        awaitingJoin: null,
        awaitingSync: null,
        isNew: false,
      });
    }
    if (group.members.size > 0) group.#state = "Stable";
    group.#subscribedTopics = group.#readSubscriptions();
    return group;
  }

  get state(): ClassicGroupState {
    return this.#state;
  }

  get previousState(): ClassicGroupState {
    return this.#previous;
  }

  get canRebalance(): boolean {
    return isValidTransition(this.#state, "PreparingRebalance");
  }

  transitionTo(state: ClassicGroupState, wallMs: number): void {
    invariant(
      isValidTransition(this.#state, state),
      `group ${this.groupId} cannot transition from ${this.#state} to ${state}`,
    );
    this.#previous = this.#state;
    this.#state = state;
    this.stateSinceMs = wallMs;
  }

  add(member: ClassicMember): void {
    const { memberId, groupInstanceId } = member;
    if (groupInstanceId !== null) {
      invariant(
        !this.staticMembers.has(groupInstanceId),
        `instance ${groupInstanceId} is already in group ${this.groupId}`,
      );
      this.staticMembers.set(groupInstanceId, memberId);
    }
    if (this.members.size === 0) this.protocolType = member.protocolType;
    this.leaderId ??= memberId;
    this.members.set(memberId, member);
    this.pendingJoins.delete(memberId);
  }

  remove(memberId: string): void {
    const member = this.members.get(memberId);
    this.members.delete(memberId);
    if (member && member.groupInstanceId !== null) this.staticMembers.delete(member.groupInstanceId);
    if (this.leaderId === memberId) this.leaderId = this.members.keys().next().value ?? null;
    this.pendingJoins.delete(memberId);
    this.pendingSyncs.delete(memberId);
  }

  /** Gives a restarted static member its new member id, and returns the new member (KIP-345). */
  replaceStaticMember(old: ClassicMember, newMemberId: string): ClassicMember {
    const member: ClassicMember = {
      ...old,
      memberId: newMemberId,
      awaitingJoin: null,
      awaitingSync: null,
      isNew: false,
    };
    invariant(old.groupInstanceId !== null, `member ${old.memberId} of ${this.groupId} is not static`);
    this.members.delete(old.memberId);
    this.members.set(newMemberId, member);
    this.staticMembers.set(old.groupInstanceId, newMemberId);
    if (this.leaderId === old.memberId) this.leaderId = newMemberId;
    // The new member inherits the obligation to send SyncGroup.
    if (this.pendingSyncs.delete(old.memberId)) this.pendingSyncs.set(newMemberId, true);
    return member;
  }

  /** FENCED_INSTANCE_ID: another member has the instance id. UNKNOWN_MEMBER_ID: there is no such member. */
  checkMember(memberId: string, groupInstanceId: string | null): ErrorName | null {
    if (groupInstanceId !== null) {
      const known = this.staticMembers.get(groupInstanceId);
      if (known === undefined) return "UNKNOWN_MEMBER_ID";
      if (known !== memberId) return "FENCED_INSTANCE_ID";
    }
    return this.members.has(memberId) ? null : "UNKNOWN_MEMBER_ID";
  }

  get awaitingJoinCount(): number {
    let count = 0;
    for (const member of this.members.values()) if (member.awaitingJoin !== null) count += 1;
    return count;
  }

  get hasAllMembersJoined(): boolean {
    return this.pendingJoins.size === 0 && this.awaitingJoinCount === this.members.size;
  }

  /** The longest rebalance timeout of any member. */
  get rebalanceTimeoutMs(): number {
    let longest = 0;
    for (const member of this.members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs);
    return longest;
  }

  /** Replaces a leader that has not rejoined with a member that has. Returns false if no member has rejoined. */
  electJoinedLeader(): boolean {
    const leader = this.leaderId === null ? undefined : this.members.get(this.leaderId);
    if (!leader) return false;
    if (leader.awaitingJoin !== null) return true;
    for (const member of this.members.values()) {
      if (member.awaitingJoin === null) continue;
      this.leaderId = member.memberId;
      return true;
    }
    return false;
  }

  /** Whether a member with these protocols is compatible with the current members. */
  supports(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    if (this.#state === "Empty") return protocolType !== "" && protocols.length > 0;
    if (this.members.size === 0) return this.protocolType === protocolType && protocols.length > 0;
    const candidates = this.#commonProtocols();
    return this.protocolType === protocolType && protocols.some(({ name }) => candidates.has(name));
  }

  /** Selects the protocol with the most votes among those that all members support. Ties go to the earliest vote. */
  selectProtocol(): string {
    const candidates = this.#commonProtocols();
    const votes = new Map<string, number>();
    for (const member of this.members.values()) {
      const vote = voteOf(member, candidates);
      invariant(vote !== null, `member ${member.memberId} of ${this.groupId} supports none of the common protocols`);
      votes.set(vote, (votes.get(vote) ?? 0) + 1);
    }
    const [best] = [...votes].toSorted((a, b) => b[1] - a[1]);
    invariant(best, `group ${this.groupId} has no members to vote`);
    return best[0];
  }

  /** Starts the next generation with the current members. Without members, the group becomes Empty. */
  beginGeneration(wallMs: number): void {
    this.generation += 1;
    this.hasLeaderSkippedAssignment = false;
    this.protocolName = this.members.size > 0 ? this.selectProtocol() : null;
    this.#subscribedTopics = this.#readSubscriptions();
    this.transitionTo(this.members.size > 0 ? "CompletingRebalance" : "Empty", wallMs);
    this.pendingSyncs.clear();
  }

  /** Consumers whose subscriptions cannot be decoded count as subscribed to every topic. */
  isSubscribedTo(topic: string): boolean {
    return this.#subscribedTopics ? this.#subscribedTopics.has(topic) : this.isConsumerGroup;
  }

  get knowsSubscriptions(): boolean {
    return this.#subscribedTopics !== null;
  }

  get isConsumerGroup(): boolean {
    return this.protocolType === CONSUMER;
  }

  #commonProtocols(): ReadonlySet<string> {
    const counts = new Map<string, number>();
    for (const member of this.members.values())
      for (const name of new Set(member.protocols.map((protocol) => protocol.name)))
        counts.set(name, (counts.get(name) ?? 0) + 1);
    return new Set([...counts].flatMap(([name, count]) => (count === this.members.size ? [name] : [])));
  }

  #readSubscriptions(): ReadonlySet<string> | null {
    if (!this.isConsumerGroup) return null;
    if (this.members.size === 0) return new Set();
    if (this.protocolName === null) return null;
    const topics = new Set<string>();
    for (const member of this.members.values()) {
      const subscribed = subscribedTopicsOf(metadataFor(member, this.protocolName));
      if (!subscribed) return null;
      for (const topic of subscribed) topics.add(topic);
    }
    return topics;
  }
}
