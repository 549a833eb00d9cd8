/**
 * Explains why a group rejects a member's assignors, and what to configure on either side. Kafka's
 * INCONSISTENT_GROUP_PROTOCOL error gives no details.
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { assignorOf, type AssignorName } from "@vitrine/kafka-client/group-member";
import type { GroupDescription } from "../admin/group-description.ts";
import { findGroup } from "../admin/groups.ts";
import { findShareGroup } from "../admin/share-groups.ts";

const CLIENTS_SHOWN = 3;
const CLIENT_ID_CHARS = 100;

/** Throws if the coordinator does not respond. */
export async function explainAssignorMismatch(
  engine: Engine,
  groupId: string,
  offered: readonly AssignorName[],
): Promise<string> {
  const group = (await findGroup(engine, groupId)) ?? (await findShareGroup(engine, groupId).catch(() => null));
  return group === null ? "the group no longer exists; join again" : inconsistency(group, offered);
}

export function inconsistency(
  group: Pick<GroupDescription, "protocolType" | "protocol" | "members">,
  offered: readonly AssignorName[],
): string {
  if (group.protocolType !== "" && group.protocolType !== "consumer")
    return `the group's protocol type is "${group.protocolType}", not "consumer"; use another group id`;
  const clients = [...new Set(group.members.map((member) => member.clientId.slice(0, CLIENT_ID_CHARS)))];
  const shown = clients.slice(0, CLIENTS_SHOWN);
  if (shown.length < clients.length || shown.length === 0) shown.push("the other clients");
  const others = shown.join(", ");
  const change = `configure ${others} with ${offered.join(" or ")} (partition.assignment.strategy; partitionAssigners in kafkajs)`;
  // A rebalancing group has no assignor.
  if (group.protocol === null) return `the group's members support none of this member's assignors; ${change}`;
  const known = assignorOf(group.protocol);
  const usage = `the group uses the assignor ${group.protocol}`;
  if (known === null) return `${usage}, which this server does not support; ${change}`;
  return `${usage}, but this member offers ${offered.join(", ")}; join with "assignor":"${known}", or ${change}`;
}
