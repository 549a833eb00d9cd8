/** The records of share groups in `__consumer_offsets`. The group coordinator's SPEC defines the private ones. */
import type { Uuid } from "@vitrine/core";
import type { CoordinatorRecord } from "./coordinator-record.ts";
import type * as share from "./gen/records-group-share.types.ts";
import type { ShareState } from "./share-state.ts";

/** Kafka's record types 10 to 14, by their names without "Key" and "Value". */
interface ShareGroupRecords {
  ShareGroupMemberMetadata: [share.ShareGroupMemberMetadataKey, share.ShareGroupMemberMetadataValue];
  ShareGroupMetadata: [share.ShareGroupMetadataKey, share.ShareGroupMetadataValue];
  ShareGroupTargetAssignmentMetadata: [
    share.ShareGroupTargetAssignmentMetadataKey,
    share.ShareGroupTargetAssignmentMetadataValue,
  ];
  ShareGroupTargetAssignmentMember: [
    share.ShareGroupTargetAssignmentMemberKey,
    share.ShareGroupTargetAssignmentMemberValue,
  ];
  ShareGroupCurrentMemberAssignment: [
    share.ShareGroupCurrentMemberAssignmentKey,
    share.ShareGroupCurrentMemberAssignmentValue,
  ];
}

export type ShareGroupRecordType = keyof ShareGroupRecords;

export type ShareGroupRecord<Type extends ShareGroupRecordType = ShareGroupRecordType> = {
  [T in ShareGroupRecordType]: CoordinatorRecord<T, ShareGroupRecords[T][0], ShareGroupRecords[T][1]>;
}[Type];

/** Some of a share partition's ranges. The page with the highest serial also has the current values of the rest. */
export interface ShareStatePage extends ShareState {
  readonly serial: number;
  readonly leaderEpoch: number;
  /** The sequence that the last read returned. */
  readonly readSequence: number;
}

export interface ShareStatePageRecord {
  readonly type: "ShareStatePage";
  readonly key: { readonly groupId: string; readonly topicId: Uuid; readonly partition: number; readonly slot: number };
  readonly value: ShareStatePage | null;
}

/** The last state epoch that was issued to any group of this `__consumer_offsets` partition. */
export interface ShareStateEpochRecord {
  readonly type: "ShareStateEpoch";
  readonly value: { readonly stateEpoch: number } | null;
}

export type ShareStateRecord = ShareStatePageRecord | ShareStateEpochRecord;
