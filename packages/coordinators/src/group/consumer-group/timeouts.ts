/** The timeouts of consumer group members. */
import type { Draft, MemberTimeout, TimerEvent } from "../shard.ts";
import { classicMetadata, type ConsumerMember } from "./consumer-member.ts";

const TIMEOUTS: readonly MemberTimeout[] = ["session", "rebalance", "join", "sync"];

export type MemberTimeoutEvent = Extract<TimerEvent, { type: "consumerMember" }>;

export function scheduleTimeout(draft: Draft, groupId: string, member: ConsumerMember, timeout: MemberTimeout): void {
  const { memberId, epoch } = member;
  const inMs = timeout === "session" ? sessionTimeoutMs(draft, groupId, member) : member.metadata.rebalanceTimeoutMs;
  draft.shard.timers.schedule(keyOf(groupId, memberId, timeout), draft.context.nowMs + inMs, {
    type: "consumerMember",
    groupId,
    memberId,
    timeout,
    epoch,
  });
}

/** Does not extend a timeout that is already running. */
export function scheduleTimeoutIfAbsent(
  draft: Draft,
  groupId: string,
  member: ConsumerMember,
  timeout: MemberTimeout,
): void {
  if (!draft.shard.timers.has(keyOf(groupId, member.memberId, timeout)))
    scheduleTimeout(draft, groupId, member, timeout);
}

export function cancelTimeouts(draft: Draft, groupId: string, memberId: string, ...timeouts: MemberTimeout[]): void {
  for (const timeout of timeouts.length > 0 ? timeouts : TIMEOUTS)
    draft.shard.timers.cancel(keyOf(groupId, memberId, timeout));
}

/** A member cannot be removed while the partition is not writable, so its timeout fires again after this delay. */
const RETRY_MS = 500;

export function postponeTimeout(draft: Draft, event: MemberTimeoutEvent): void {
  const { groupId, memberId, timeout } = event;
  draft.shard.timers.schedule(keyOf(groupId, memberId, timeout), draft.context.nowMs + RETRY_MS, event);
}

/** Classic-protocol members specify their own session timeout. */
function sessionTimeoutMs(draft: Draft, groupId: string, member: ConsumerMember): number {
  return classicMetadata(member)?.sessionTimeoutMs ?? draft.shard.cluster.consumerGroupConfig(groupId).sessionTimeoutMs;
}

/** A group id may contain any character, so its length marks where the member id begins. */
function keyOf(groupId: string, memberId: string, timeout: MemberTimeout): string {
  return `consumer ${timeout} ${groupId.length} ${groupId} ${memberId}`;
}
