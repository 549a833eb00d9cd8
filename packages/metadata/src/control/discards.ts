/** Records and dismisses what former leaders have truncated (M143 to M145). */
import { type Discard, type NodeId, partitionKey } from "@vitrine/core";
import type { DiscardReport } from "@vitrine/protocol/types";
import type { Command, ReplyOf } from "../controller-types.ts";
import type { PartitionImage } from "../image/partition-map.ts";
import { discardRecord, withDiscard } from "../record-discards.ts";
import type { RecordLoss } from "../record-losses.ts";
import { type Control, type Draft, errorFields } from "./draft.ts";

/** A discard without acknowledged records is recorded only so that every gateway announces it. */
export const HARMLESS_RETAINED_MS = 600_000;
/** Per request, so that no turn of the controller is long. */
const EXPIRIES_MAX = 500;

export function recordDiscards(draft: Draft, brokerId: NodeId, reports: readonly DiscardReport[]): void {
  const timeMs = draft.at.wallMs ?? 0;
  expireHarmless(draft, timeMs);
  for (const { topicId, partition, discard } of reports) {
    const state = draft.image.topicsById.get(topicId)?.partitions.get(partition);
    if (state === undefined) continue;
    const key = partitionKey(topicId, partition);
    const isUnclean = followsUncleanElection(discard, state, draft.image.losses.get(key)?.losses ?? []);
    const cause = isUnclean ? "unclean-election" : discard.cause;
    const added = { ...discard, cause, brokerId, timeMs, metadataOffset: draft.endOffset };
    const discards = withDiscard(draft.image.discards.get(key)?.discards ?? [], added);
    if (discards !== null) draft.add([discardRecord({ topicId, partition, discards })]);
  }
}

/** The broker recognizes such an election only if it truncates below its own high watermark, which may be outdated. */
function followsUncleanElection(discard: Discard, partition: PartitionImage, losses: readonly RecordLoss[]): boolean {
  return (
    partition.leaderRecoveryState === "RECOVERING" ||
    losses.some(({ cause, fromOffset }) => cause === "unclean-election" && fromOffset === discard.fromOffset)
  );
}

function expireHarmless(draft: Draft, nowMs: number): void {
  const changes = draft.image.discards.values().flatMap((entry) => {
    const discards = entry.discards.filter((one) => one.acknowledged > 0 || nowMs - one.timeMs < HARMLESS_RETAINED_MS);
    return discards.length < entry.discards.length ? [discardRecord({ ...entry, discards })] : [];
  });
  draft.add(changes.take(EXPIRIES_MAX).toArray());
}

/** The node that sends the command has already authorized the caller. */
export function dismissDiscards(
  _control: Control,
  draft: Draft,
  { topicId }: Command<"dismissDiscards">,
): ReplyOf<"dismissDiscards"> {
  if (draft.image.discards.values().some((entry) => entry.topicId === topicId))
    draft.add([discardRecord({ dismissedTopicId: topicId })]);
  return errorFields(null);
}
