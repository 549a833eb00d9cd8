/** Builds one partition's part of a fetch response. */
import { errorCode } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  DAMAGED_RANGE_TAG,
  type FetchResponsePartitionData,
  newFetchResponseAbortedTransaction,
  newFetchResponsePartitionData,
  numbersTag,
  PURGED_TO_TAG,
} from "@vitrine/protocol/types";
import { joinBatches, piecesOf } from "../log/joined-batches.ts";
import { abortedInBatchOrder, type Slot } from "./fetch-slot.ts";

export interface ResponseFormat {
  /** The response is written to a connection, so its batches need not be joined. */
  readonly takesPieces: boolean;
  readonly readsCommitted: boolean;
  /** From v12 on, errors include the current leader. Older responses must not. */
  readonly includesLeader: boolean;
}

/** Some client versions treat null records as corruption. Kafka sends empty ones. */
const EMPTY = new Uint8Array(0);

export function partitionDataOf(slot: Slot, format: ResponseFormat, image: MetadataImage): FetchResponsePartitionData {
  const failed = slot.error !== "NONE";
  const log = slot.partition?.log;
  const data = newFetchResponsePartitionData({
    partitionIndex: slot.spec.partitionIndex,
    errorCode: errorCode(slot.error),
    highWatermark: log && (!failed || slot.error === "OFFSET_OUT_OF_RANGE") ? log.highWatermark : -1,
    lastStableOffset: log && !failed ? log.lastStableOffset : -1,
    logStartOffset: log && (!failed || slot.error === "OFFSET_OUT_OF_RANGE") ? log.logStartOffset : -1,
    records: EMPTY,
  });
  // A slot with an error or a diverging log has no batches.
  if (format.takesPieces) data.recordsInPieces = piecesOf(slot.batches);
  else data.records = joinBatches(slot.batches) ?? EMPTY;
  if (!format.readsCommitted) data.abortedTransactions = null;
  else if (slot.aborted.length > 0 && slot.batches.length > 0)
    data.abortedTransactions = abortedInBatchOrder(slot).map(({ producerId, firstOffset }) =>
      newFetchResponseAbortedTransaction({ producerId, firstOffset }),
    );
  if (slot.diverging) data.divergingEpoch = slot.diverging;
  if (slot.redirect !== null && !failed) data.preferredReadReplica = slot.redirect;
  if (format.includesLeader && (slot.error === "NOT_LEADER_OR_FOLLOWER" || slot.error === "FENCED_LEADER_EPOCH")) {
    const known = image.topicsById.get(slot.topicId)?.partitions.get(slot.spec.partitionIndex);
    if (known) data.currentLeader = { leaderId: known.leader, leaderEpoch: known.leaderEpoch };
  }
  // Tagged fields exist since v12, like the current leader.
  if (format.includesLeader && slot.error === "CORRUPT_MESSAGE") {
    const range = log?.damaged.find(({ upTo }) => upTo > slot.spec.fetchOffset);
    if (range) data.unknownTags = [numbersTag(DAMAGED_RANGE_TAG, [range.from, range.upTo])];
  }
  // A follower that is behind the purged offset may have missed tombstones, and must copy the log again. One that is
  // copying also needs the compacted offset with every response. It remembers the lowest, so that it can continue
  // under a new leader that has purged no further than that, instead of discarding its copy (F23).
  if (slot.replica && log && !failed && slot.spec.fetchOffset < Math.max(log.purgedTo, log.cleanedTo))
    data.unknownTags = [numbersTag(PURGED_TO_TAG, [log.purgedTo, log.damaged.length > 0 ? 1 : 0, log.cleanedTo])];
  return data;
}
