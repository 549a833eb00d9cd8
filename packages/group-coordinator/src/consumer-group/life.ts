/** Timers of consumer groups: schedules them when a coordinator starts, and removes members whose timeouts expire. */
import type { Draft, MemberLimit } from "../shard.ts";
import { classicSide, UNREVOKED_PARTITIONS } from "./consumer-member.ts";
import { limitMember, retryLimit, type MemberLimitEvent } from "./limits.ts";
import { removeOrDowngrade } from "./migration.ts";

/** After a coordinator change, each member gets its full session and rebalance timeouts. */
export function startConsumers(draft: Draft): void {
  for (const group of draft.shard.durable.consumers.values()) {
    const { groupId } = group;
    group.isVisible = true;
    group.notedState = group.state;
    draft.shard.touch(groupId);
    for (const member of group.members.values()) {
      limitMember(draft, groupId, member, "session");
      if (member.state === UNREVOKED_PARTITIONS && classicSide(member) === null)
        limitMember(draft, groupId, member, "rebalance");
    }
  }
}

const REASONS: Readonly<Record<MemberLimit, string>> = {
  session: "no heartbeat within its session timeout",
  rebalance: "did not revoke its partitions within the rebalance timeout",
  join: "did not rejoin within the rebalance timeout",
  sync: "did not send SyncGroup within the rebalance timeout",
};

export function memberLimitOver(draft: Draft, event: MemberLimitEvent): void {
  const { groupId, memberId, limit, epoch } = event;
  const group = draft.shard.durable.consumers.get(groupId);
  const member = group?.members.get(memberId);
  if (!group || !member || (limit === "rebalance" && member.epoch !== epoch)) return;
  if (draft.at.writeError === null) removeOrDowngrade(draft, group, [member], REASONS[limit]);
  else retryLimit(draft, event);
}
