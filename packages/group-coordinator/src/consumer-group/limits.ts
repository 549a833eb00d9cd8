/** The timeouts of consumer group members. */
import type { Draft, MemberLimit, TimerEvent } from "../shard.ts";
import { classicSide, type ConsumerMember } from "./consumer-member.ts";

const LIMITS: readonly MemberLimit[] = ["session", "rebalance", "join", "sync"];

export type MemberLimitEvent = Extract<TimerEvent, { type: "consumerMember" }>;

export function limitMember(draft: Draft, groupId: string, member: ConsumerMember, limit: MemberLimit): void {
  const { memberId, epoch } = member;
  const inMs = limit === "session" ? sessionTimeoutMs(draft, groupId, member) : member.said.rebalanceTimeoutMs;
  draft.shard.timers.schedule(keyOf(groupId, memberId, limit), draft.at.nowMs + inMs, {
    type: "consumerMember",
    groupId,
    memberId,
    limit,
    epoch,
  });
}

/** Does not extend a timeout that is already running. */
export function limitMemberOnce(draft: Draft, groupId: string, member: ConsumerMember, limit: MemberLimit): void {
  if (!draft.shard.timers.has(keyOf(groupId, member.memberId, limit))) limitMember(draft, groupId, member, limit);
}

export function unlimitMember(draft: Draft, groupId: string, memberId: string, ...limits: MemberLimit[]): void {
  for (const limit of limits.length > 0 ? limits : LIMITS) draft.shard.timers.cancel(keyOf(groupId, memberId, limit));
}

/** A member cannot be removed while the partition is not writable, so its timeout fires again after this delay. */
const RETRY_MS = 500;

export function retryLimit(draft: Draft, event: MemberLimitEvent): void {
  const { groupId, memberId, limit } = event;
  draft.shard.timers.schedule(keyOf(groupId, memberId, limit), draft.at.nowMs + RETRY_MS, event);
}

/** Classic-protocol members specify their own session timeout. */
function sessionTimeoutMs(draft: Draft, groupId: string, member: ConsumerMember): number {
  return classicSide(member)?.sessionTimeoutMs ?? draft.shard.cluster.consumerGroupConfig(groupId).sessionTimeoutMs;
}

/** A group id may contain any character, so its length marks where the member id begins. */
function keyOf(groupId: string, memberId: string, limit: MemberLimit): string {
  return `consumer ${limit} ${groupId.length} ${groupId} ${memberId}`;
}
