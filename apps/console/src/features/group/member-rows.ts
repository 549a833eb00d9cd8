import type { GroupMemberInfo } from "@vitrine/api";
import type { OwnedPartition, TopicOwnership } from "./ownership.ts";

/** One member's partitions, by topic. */
export interface MemberRow {
  /** Null for the row of unassigned partitions. */
  readonly member: string | null;
  readonly clientId: string;
  readonly topics: readonly TopicOwnership[];
}

/** The chart's row limit. The member list shows the rest. */
const drawnRows = 60;

/** One row per member, including idle members, and a last row for unassigned partitions. */
export function memberRowsOf(
  topics: readonly TopicOwnership[],
  members: readonly Pick<GroupMemberInfo, "member_id" | "client_id">[],
): { memberRows: readonly MemberRow[]; omitted: number } {
  const shares = new Map<string | null, TopicOwnership[]>(members.map(({ member_id: id }) => [id, []]));
  for (const { topic, partitions } of topics)
    for (const [member, owned] of Map.groupBy(partitions, (partition: OwnedPartition) => partition.member)) {
      const share = { topic, partitions: owned };
      const known = shares.get(member);
      if (known) known.push(share);
      else shares.set(member, [share]);
    }
  const unassigned = shares.get(null);
  shares.delete(null);
  const clients = new Map(members.map(({ member_id: id, client_id: client }) => [id, client]));
  const all = Array.from(shares, ([member, share]) => ({
    member,
    clientId: clients.get(member!) ?? "",
    topics: share,
  }));
  return {
    memberRows: [
      ...all.slice(0, drawnRows),
      ...(unassigned === undefined ? [] : [{ member: null, clientId: "", topics: unassigned }]),
    ],
    omitted: Math.max(0, all.length - drawnRows),
  };
}
