/** The membership records of share groups, as Kafka 4.3 writes them. All are version 0. */
import type { ShareGroupRecord, ShareGroupRecordType } from "@vitrine/protocol/types";

export type ShareValue<Type extends ShareGroupRecordType> = NonNullable<ShareGroupRecord<Type>["value"]>;

export function shareRecord<Type extends ShareGroupRecordType>(
  type: Type,
  key: ShareGroupRecord<Type>["key"],
  value: ShareValue<Type> | null,
): ShareGroupRecord {
  return { type, key, value, version: 0 } as ShareGroupRecord;
}

/** The member's metadata is written first and deleted last, so a partial append leaves no assignment without it. */
export function shareMemberTombstones(groupId: string, memberId: string): ShareGroupRecord[] {
  const key = { groupId, memberId };
  return [
    shareRecord("ShareGroupCurrentMemberAssignment", key, null),
    shareRecord("ShareGroupTargetAssignmentMember", key, null),
    shareRecord("ShareGroupMemberMetadata", key, null),
  ];
}
