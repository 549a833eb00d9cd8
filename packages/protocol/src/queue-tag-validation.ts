/** Validates the JSON of `QUEUE_TAG`, which any client can send (SH40). Unknown fields are ignored. */
import { QUEUE_LIMITS, type QueueDescribe, type QueueFetch, type SettleAction, type Settlement } from "./queue-tags.ts";
import { QUEUE_TAG, tagData, tagJson } from "./tags.ts";

type Tagged = Parameters<typeof tagJson>[0];
type Fields = Readonly<Record<string, unknown>>;

/** Of a share group's member. A queue request has its lease id in that field. */
export const MEMBER_ID_LENGTH_MAX = 36;

const REQUEST_TAG_BYTES_MAX = 4_096;
/** Every character of a reason may be escaped. */
const SETTLEMENT_BYTES_MAX = 6 * QUEUE_LIMITS.reasonLengthMax + 512;
const INT16_MAX = 0x7fff;
const INT32_MAX = 0x7fff_ffff;

export function hasQueueTag(struct: Tagged): boolean {
  return tagData(struct, QUEUE_TAG) !== null;
}

/** Returns an error message if the tag is invalid, as do the other parsers in this file. */
export function queueFetchOf(request: Tagged): QueueFetch | string {
  const { type, worker, workers = [], lockMs, isShared, isReserved } = fieldsOf(jsonOf(request, REQUEST_TAG_BYTES_MAX));
  if (type === "wait")
    return Array.isArray(workers) && workers.every((name) => isText(name, QUEUE_LIMITS.workerLengthMax))
      ? { type, workers }
      : `The workers must be strings of at most ${QUEUE_LIMITS.workerLengthMax} characters.`;
  if (type !== "receive") return 'The queue tag must have the type "receive" or "wait".';
  if (!isText(worker, QUEUE_LIMITS.workerLengthMax))
    return `The worker must be a string of at most ${QUEUE_LIMITS.workerLengthMax} characters.`;
  if (!isLock(lockMs)) return INVALID_LOCK;
  return { type, worker, lockMs, isShared: isShared === true, ...(isReserved === true && { isReserved }) };
}

export function isSettleRequest(request: Tagged): boolean {
  return fieldsOf(jsonOf(request, REQUEST_TAG_BYTES_MAX)).type === "settle";
}

export function settlementsOf(partition: Tagged, countMax: number): readonly Settlement[] | string {
  const values = jsonOf(partition, 2 + countMax * SETTLEMENT_BYTES_MAX);
  if (!Array.isArray(values) || values.length > countMax)
    return `Each partition needs an array of settlements, with at most ${QUEUE_LIMITS.recordsMax} in the request.`;
  const settlements: Settlement[] = [];
  for (const value of values) {
    const settlement = settlementOf(fieldsOf(value));
    if (typeof settlement === "string") return settlement;
    settlements.push(settlement);
  }
  return settlements;
}

export function queueDescribeOf(request: Tagged): QueueDescribe | string {
  const { type, list, listMax, withProgress } = fieldsOf(jsonOf(request, REQUEST_TAG_BYTES_MAX));
  if (type !== "describe") return 'The queue tag must have the type "describe".';
  if (list !== null && list !== "waiting" && list !== "in_flight" && list !== "delayed")
    return 'The list must be "waiting", "in_flight", "delayed" or null.';
  if (!isInteger(listMax, 0, QUEUE_LIMITS.recordsMax))
    return `The list's maximum must be an integer from 0 to ${QUEUE_LIMITS.recordsMax}.`;
  return { type, list, listMax, ...(withProgress === true && { withProgress }) };
}

const INVALID_LOCK = `The lock duration must be null, or ${QUEUE_LIMITS.lockMinMs} to ${QUEUE_LIMITS.lockMaxMs} ms.`;
const INVALID_REASON = `The reason must be null, or a string of at most ${QUEUE_LIMITS.reasonLengthMax} characters.`;

function settlementOf({ offset, leaseId, deliveryCount, stateEpoch, action: value }: Fields): Settlement | string {
  if (
    !isInteger(offset, 0, Number.MAX_SAFE_INTEGER) ||
    !isText(leaseId, MEMBER_ID_LENGTH_MAX) ||
    leaseId === "" ||
    !isInteger(deliveryCount, 1, INT16_MAX) ||
    !isInteger(stateEpoch, 0, INT32_MAX)
  )
    return "A settlement needs the offset, lease id, delivery count and state epoch of a delivery.";
  const action = actionOf(fieldsOf(value));
  return typeof action === "string" ? action : { offset, leaseId, deliveryCount, stateEpoch, action };
}

function actionOf({ type, delayMs, reason, lockMs, isConfirmation }: Fields): SettleAction | string {
  switch (type) {
    case "reopen":
    case "accept":
    case "run_now":
    case "return":
      return { type };
    case "gap":
      return { type };
    case "release":
      if (delayMs !== null && !isInteger(delayMs, 0, QUEUE_LIMITS.delayMaxMs))
        return `The delay must be null, or 0 to ${QUEUE_LIMITS.delayMaxMs} ms.`;
      return isReason(reason) ? { type, delayMs, reason } : INVALID_REASON;
    case "reject":
      return isReason(reason) ? { type, reason } : INVALID_REASON;
    case "extend":
      return isLock(lockMs) ? { type, lockMs, ...(isConfirmation === true && { isConfirmation }) } : INVALID_LOCK;
    default:
      return "A settlement's action must be accept, release, reject, extend, run_now, return or gap.";
  }
}

/** The size is checked first, because parsing blocks the turn. */
function jsonOf(struct: Tagged, bytesMax: number): unknown {
  return (tagData(struct, QUEUE_TAG)?.length ?? 0) > bytesMax ? null : tagJson(struct, QUEUE_TAG);
}

function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? (value as Fields) : {};
}

function isInteger(value: unknown, min: number, max: number): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= min && value <= max;
}

function isText(value: unknown, lengthMax: number): value is string {
  return typeof value === "string" && value.length <= lengthMax;
}

function isLock(value: unknown): value is number | null {
  return value === null || isInteger(value, QUEUE_LIMITS.lockMinMs, QUEUE_LIMITS.lockMaxMs);
}

function isReason(value: unknown): value is string | null {
  return value === null || isText(value, QUEUE_LIMITS.reasonLengthMax);
}
