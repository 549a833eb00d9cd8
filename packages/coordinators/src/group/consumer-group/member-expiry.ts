/** Timers of consumer groups: schedules them when a coordinator starts, and removes members whose timeouts expire. */
import type { Draft, MemberTimeout } from "../shard.ts";
import { classicMetadata, UNREVOKED_PARTITIONS } from "./consumer-member.ts";
import { scheduleTimeout, postponeTimeout, type MemberTimeoutEvent } from "./timeouts.ts";
import { removeOrDowngrade } from "./migration.ts";

/** After a coordinator change, each member gets its full session and rebalance timeouts. */
export function startConsumers(draft: Draft): void {
  for (const group of draft.shard.durable.consumers.values()) {
    const { groupId } = group;
    group.isVisible = true;
    group.reportedState = group.state;
    draft.shard.touch(groupId);
    for (const member of group.members.values()) {
      scheduleTimeout(draft, groupId, member, "session");
      if (member.state === UNREVOKED_PARTITIONS && classicMetadata(member) === null)
        scheduleTimeout(draft, groupId, member, "rebalance");
    }
  }
}

const REASONS: Readonly<Record<MemberTimeout, string>> = {
  session: "no heartbeat within its session timeout",
  rebalance: "did not revoke its partitions within the rebalance timeout",
  join: "did not rejoin within the rebalance timeout",
  sync: "did not send SyncGroup within the rebalance timeout",
};

export function onMemberTimeout(draft: Draft, event: MemberTimeoutEvent): void {
  const { groupId, memberId, timeout, epoch } = event;
  const group = draft.shard.durable.consumers.get(groupId);
  const member = group?.members.get(memberId);
  if (!group || !member || (timeout === "rebalance" && member.epoch !== epoch)) return;
  if (draft.context.writeError === null) removeOrDowngrade(draft, group, [member], REASONS[timeout]);
  else postponeTimeout(draft, event);
}
