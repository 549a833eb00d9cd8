/**
 * Converts a consumer group to the form that live views use, with subscriptions and assignments encoded as in the
 * classic protocol.
 */
import { writeEmbeddedAssignment, writeEmbeddedSubscription } from "../embedded-protocol.ts";
import { committedOffsets, type CoordinatedGroup } from "../group-view.ts";
import type { OffsetEntry } from "../open-transactions.ts";
import type { Shard } from "../shard.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import { classicMetadata } from "./consumer-member.ts";
import { byName } from "./migration.ts";
import { assignorNameOf } from "./rebalance.ts";

export function consumerGroupView(
  group: ConsumerGroup,
  { cluster, settings }: Pick<Shard, "cluster" | "settings">,
  entries: Iterable<OffsetEntry>,
): CoordinatedGroup {
  const { groupId, state, stateSinceMs, epoch: generation } = group;
  const { sessionTimeoutMs } = cluster.consumerGroupConfig(groupId);
  return {
    groupId,
    type: "consumer",
    protocolType: "consumer",
    protocolName: group.members.size > 0 ? assignorNameOf(settings, group) : null,
    state,
    stateSinceMs,
    generation,
    leaderId: null,
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.metadata.instanceId,
      clientId: member.metadata.clientId,
      clientHost: member.metadata.clientHost,
      sessionTimeoutMs: classicMetadata(member)?.sessionTimeoutMs ?? sessionTimeoutMs,
      rebalanceTimeoutMs: member.metadata.rebalanceTimeoutMs,
      protocols: classicMetadata(member)?.supportedProtocols.map(({ name }) => name) ?? [],
      subscription: writeEmbeddedSubscription([...group.topicsOf(member)].toSorted()),
      assignment: writeEmbeddedAssignment(
        [member.assigned, member.revoking].flatMap((owned) => byName(owned, cluster)),
        0,
      ),
      target: writeEmbeddedAssignment(byName(group.targetOf(member.memberId), cluster), 0),
    })),
    offsets: committedOffsets(entries),
  };
}
