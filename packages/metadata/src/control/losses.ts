/** Records and dismisses losses of records (M140 to M142). */
import type { NodeId } from "@vitrine/core";
import type { Command, ReplyOf } from "../controller-types.ts";
import type { PartitionImage } from "../image/partition-map.ts";
import { lossRecord, type RecordLoss, withLoss } from "../record-losses.ts";
import { type Control, type Draft, errorFields } from "./draft.ts";
import type { PartitionRef } from "./partition-updates.ts";

export function addLoss(draft: Draft, { topic, partitionId }: PartitionRef, found: Omit<RecordLoss, "timeMs">): void {
  const loss = { ...found, timeMs: draft.at.wallMs ?? 0 };
  const change = withLoss(draft.image, { topicId: topic.id, partition: partitionId }, loss);
  if (change === null) return;
  draft.add([lossRecord(change)]);
  draft.emit({ type: "records-lost", topicName: topic.name, partition: partitionId, loss });
}

/** The loss when a replica leads that may lack records. What it lacks is unknown, so the range has no end. */
export function incompleteLeader(
  { replicas }: PartitionImage,
  brokerId: NodeId,
  fromOffset: number,
): Omit<RecordLoss, "timeMs"> {
  const cause = replicas.length === 1 ? "sole-replica" : "unclean-election";
  return { cause, brokerId, fromOffset, toOffset: null, isCertain: false };
}

/** The node that sends the command has already authorized the caller. */
export function dismissLosses(
  _control: Control,
  draft: Draft,
  { topicId }: Command<"dismissLosses">,
): ReplyOf<"dismissLosses"> {
  if (draft.image.losses.values().some((entry) => entry.topicId === topicId))
    draft.add([lossRecord({ dismissedTopicId: topicId })]);
  return errorFields(null);
}
