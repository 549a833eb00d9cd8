/** The queue request "settle": ShareAcknowledge for leases, which any leader of the partition can apply (SH43). */
import {
  hasQueueTag,
  isSettleRequest,
  jsonTag,
  newShareAcknowledgeResponse,
  newShareAcknowledgeResponsePartitionData,
  QUEUE_LIMITS,
  QUEUE_TAG,
  type Settlement,
  settlementsOf,
  type SettleResult,
  type ShareAcknowledgeRequest,
} from "@vitrine/protocol/types";
import type { Reply } from "../ports.ts";
import { afterWrites, type Outcome } from "./acknowledgements.ts";
import { nowOf } from "./hosted-share.ts";
import {
  errorFields,
  invalidRequest,
  keysOf,
  LOAD_WAIT_MS,
  openSlot,
  responseFields,
  type ShareRequest,
  type ShareSlot,
  STATE_UNAVAILABLE,
  waitUntil,
} from "./share-request.ts";
import { keyOfPartition } from "./share-sessions.ts";
import { settledEndOffset } from "./start-offset.ts";

type Body = Pick<ShareAcknowledgeRequest, "topics">;

export interface SettleSlot extends ShareSlot, Outcome {
  readonly settlements: readonly Settlement[];
  results: readonly SettleResult[] | null;
}

export function queueSettle(shareRequest: ShareRequest, reply: Reply): void {
  const { parts, groupId } = shareRequest;
  const body = shareRequest.request.body as ShareAcknowledgeRequest;
  const slots = isSettleRequest(body) ? slotsOf(body) : 'The queue tag must have the type "settle".';
  if (typeof slots === "string") return reply(newShareAcknowledgeResponse(errorFields(invalidRequest(slots))));
  const respond = () => {
    const rows = slots.map(({ at, error, results }) => {
      const row = newShareAcknowledgeResponsePartitionData({
        partitionIndex: at.partitionIndex,
        ...errorFields(error),
      });
      if (error === null) row.unknownTags = [jsonTag(QUEUE_TAG, results)];
      return [at, row] as const;
    });
    reply(newShareAcknowledgeResponse(responseFields(shareRequest, rows)));
  };
  const keys = () => keysOf(groupId, slots);
  waitUntil(parts, LOAD_WAIT_MS, keys, (isExpired) => {
    const waiting = slots.filter((slot) => slot.results === null && !trySettle(shareRequest, slot));
    if (waiting.length > 0 && !isExpired) return false;
    for (const slot of waiting) slot.error = STATE_UNAVAILABLE;
    afterWrites(parts, slots, respond);
    return true;
  });
}

/** Applies the settlements of a receive that need no waiting (SH45). Returns an error message if they are invalid. */
export function settleCarried(shareRequest: ShareRequest, body: Body): readonly SettleSlot[] | string {
  const topics = body.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.filter(hasQueueTag),
  }));
  const slots = slotsOf({ topics });
  return typeof slots === "string" ? slots : slots.filter((slot) => trySettle(shareRequest, slot));
}

/** False if the slot must wait. */
function trySettle(shareRequest: ShareRequest, slot: SettleSlot): boolean {
  const share = openSlot(shareRequest, slot);
  if (share === null) return true;
  const { machine, endOffset } = share;
  // A result that changes nothing is not written, so only a confirmed state can give it.
  if (!share.isConfirmed) return false;
  if (machine === null) {
    slot.results = slot.settlements.map(() => ({ status: "stale" }));
    return true;
  }
  const isAhead = slot.settlements.some(({ offset }) => offset >= endOffset);
  if (isAhead && settledEndOffset(share.partition, share.readsCommitted) === null) return false;
  const now = nowOf(shareRequest.parts.runtime);
  slot.results = slot.settlements.map((settlement) => machine.settle(settlement, endOffset, now));
  slot.write = { share, machine, sequence: machine.requiredSequence };
  share.changed();
  return true;
}

function slotsOf(body: Body): readonly SettleSlot[] | string {
  const slots = new Map<string, SettleSlot>();
  let countLeft = QUEUE_LIMITS.recordsMax;
  for (const { topicId, partitions } of body.topics)
    for (const row of partitions) {
      const at = { topicId, partitionIndex: row.partitionIndex };
      const key = keyOfPartition(at);
      if (slots.has(key)) return `Partition ${at.partitionIndex} of topic ${topicId} is listed twice.`;
      if (row.acknowledgementBatches.length > 0) return "A queue request cannot have acknowledgement batches.";
      const settlements = settlementsOf(row, countLeft);
      if (typeof settlements === "string") return settlements;
      countLeft -= settlements.length;
      slots.set(key, { at, share: null, error: null, write: null, settlements, results: null });
    }
  return [...slots.values()];
}
