/**
 * Converts share partition state to and from the partitions of ReadShareGroupState responses and WriteShareGroupState
 * requests. A partition's `SHARE_STATE_TAG` has the sequence and the totals. A state batch has the tag only if it has a
 * delay or a reason.
 */
import type {
  ReadShareGroupStateResponsePartitionResult,
  WriteShareGroupStateRequestPartitionData,
  WriteShareGroupStateRequestStateBatch as StateBatch,
} from "./gen/types.ts";
import { type ShareState, type ShareStateRange, type ShareStateUpdate, STORED_STATE } from "./share-state.ts";
import { jsonTag, numbersTag, SHARE_STATE_TAG, tagJson, tagNumbers, type UnknownTag } from "./tags.ts";

type StateFields = Pick<
  WriteShareGroupStateRequestPartitionData,
  "stateEpoch" | "startOffset" | "stateBatches" | "unknownTags"
>;

export function shareStateWrite(
  partition: number,
  leaderEpoch: number,
  update: ShareStateUpdate,
): WriteShareGroupStateRequestPartitionData {
  return {
    partition,
    stateEpoch: update.stateEpoch,
    leaderEpoch,
    startOffset: update.startOffset,
    // The coordinator derives it from the ranges.
    deliveryCompleteCount: -1,
    stateBatches: update.ranges.map(batchOf),
    unknownTags: [countersTag(update)],
  };
}

export function shareStateReadResult(partition: number, state: ShareState): ReadShareGroupStateResponsePartitionResult {
  return {
    partition,
    errorCode: 0,
    errorMessage: null,
    stateEpoch: state.stateEpoch,
    startOffset: state.startOffset,
    stateBatches: state.ranges.map(batchOf),
    unknownTags: [countersTag(state)],
  };
}

/** The state in a read result, or the update in a write. Null if the tag is missing or a range is invalid. */
export function shareStateOf(partition: StateFields): ShareState | null {
  const counters = tagNumbers(partition, SHARE_STATE_TAG);
  if (counters === null || counters.length < 5) return null;
  const [sequence, accepted, failed, lost, failedAttempts] = counters as [number, number, number, number, number];
  const ranges: ShareStateRange[] = [];
  let previousOffset = -1;
  for (const batch of partition.stateBatches) {
    const range = rangeOf(batch);
    if (range === null || range.firstOffset <= previousOffset) return null;
    previousOffset = range.lastOffset;
    ranges.push(range);
  }
  const { stateEpoch, startOffset } = partition;
  const totals = { accepted, failed, lost, ...(failedAttempts ? { failedAttempts } : {}) };
  return { stateEpoch, sequence, startOffset, ranges, totals };
}

function countersTag({ sequence, totals: { accepted, failed, lost, failedAttempts = 0 } }: ShareState): UnknownTag {
  return numbersTag(SHARE_STATE_TAG, [sequence, accepted, failed, lost, failedAttempts]);
}

function batchOf({
  firstOffset,
  lastOffset,
  state,
  deliveryCount,
  availableAtMs,
  reason,
}: ShareStateRange): StateBatch {
  const batch: StateBatch = { firstOffset, lastOffset, deliveryState: STORED_STATE[state], deliveryCount };
  if (availableAtMs !== 0 || reason !== null)
    batch.unknownTags = [jsonTag(SHARE_STATE_TAG, [Math.ceil(availableAtMs), reason])];
  return batch;
}

function rangeOf(batch: StateBatch): ShareStateRange | null {
  const { firstOffset, lastOffset, deliveryCount } = batch;
  const state = storedStateName(batch.deliveryState);
  if (state === null || lastOffset < firstOffset || deliveryCount < 0) return null;
  if (batch.unknownTags === undefined)
    return { firstOffset, lastOffset, state, deliveryCount, availableAtMs: 0, reason: null };
  const extra = tagJson(batch, SHARE_STATE_TAG) ?? [0, null];
  if (!Array.isArray(extra)) return null;
  const [availableAtMs, reason] = extra as unknown[];
  if (typeof availableAtMs !== "number" || !Number.isSafeInteger(availableAtMs)) return null;
  if (reason !== null && typeof reason !== "string") return null;
  return { firstOffset, lastOffset, state, deliveryCount, availableAtMs, reason };
}

export function storedStateName(deliveryState: number): ShareStateRange["state"] | null {
  if (deliveryState === STORED_STATE.complete) return "complete";
  if (deliveryState === STORED_STATE.available) return "available";
  return deliveryState === STORED_STATE.archiving ? "archiving" : null;
}
