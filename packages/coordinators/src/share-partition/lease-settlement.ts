/**
 * Applies a queue worker's acknowledgement, a settlement, to one record (SP30 to SP35). The worker identifies its
 * delivery with a receipt: the offset, lease id, delivery count and state epoch.
 *
 * A receipt stays valid after its lock expires or the leader changes, until the record is delivered again, so that
 * finished work is not repeated. It never changes a record that belongs to a later delivery, or that is finished. A
 * worker may therefore repeat a settlement whose response was lost.
 *
 * The first row that matches decides, and only the last one changes anything:
 *
 *     the receipt cannot be from this share partition     stale
 *     the record is finished                              ok if the outcome is the requested one, or else completed
 *     the record was delivered again                      redelivered
 *     the state has no room for the change                stale
 *     otherwise                                           the action is applied
 */
import { unreachable } from "@vitrine/core";
import type { SettleAction, Settlement, SettleResult } from "@vitrine/protocol/types";
import { runNow } from "./delays.ts";
import { ARCHIVING_RUNS_MAX, DELIVERY_COUNT_MAX, RUNS_MAX } from "./limits.ts";
import { COMPLETE, isReserved, type RecordState, recordState, withoutReservation } from "./record-state.ts";
import { RELEASED, type Records } from "./records.ts";
import { reopen } from "./reopen.ts";
import type { Acquirer, Now } from "./types.ts";

const OK: SettleResult = { status: "ok" };
const COMPLETED: SettleResult = { status: "completed" };
const REDELIVERED: SettleResult = { status: "redelivered" };
const STALE: SettleResult = { status: "stale" };

/** The actions that need a receipt. */
type DeliveryAction = Exclude<SettleAction, { type: "run_now" | "reopen" }>;
type Receipt = Omit<Settlement, "action">;

export function settle(records: Records, settlement: Settlement, endOffset: number, now: Now): SettleResult {
  const { runs } = records;
  const { offset, action } = settlement;
  // These two name a record by its offset alone.
  if (action.type === "run_now") return runNow(records, offset, endOffset, now);
  if (action.type === "reopen") return reopen(records, offset, endOffset, now);

  if (!isPossibleReceipt(records, settlement, endOffset)) return STALE;
  // Records below the start offset are complete, and have no state any more.
  const state = offset < runs.startOffset ? COMPLETE : runs.at(offset).state;
  if (state.phase === "complete" || state.phase === "archiving")
    return hasOutcome(records, state, settlement, action) ? OK : COMPLETED;
  if (wasDeliveredAgain(state, settlement)) return REDELIVERED;
  if (!hasRoomFor(records, state, settlement)) return STALE;
  return applyAction(records, state, settlement, action, now);
}

function isPossibleReceipt(records: Records, receipt: Receipt, endOffset: number): boolean {
  const { offset, deliveryCount, stateEpoch } = receipt;
  // The state epoch changes when the share partition is reset or created again, which invalidates earlier receipts.
  if (stateEpoch !== records.stateEpoch) return false;
  // A new leader's end offset may still be below records that its predecessor delivered and stored.
  const offsetExists = offset >= 0 && offset < Math.max(endOffset, records.runs.endOffset);
  return offsetExists && deliveryCount >= 1 && deliveryCount <= DELIVERY_COUNT_MAX;
}

/**
 * Whether a finished record already has the outcome that the action asks for. If so, the settlement succeeds, so that a
 * worker can retry after a lost response (SP33).
 *
 * An archiving record has failed, and waits for the dead-letter topic. The complete state does not distinguish failed
 * from accepted records, so one with no remembered failure counts as accepted.
 */
function hasOutcome(records: Records, state: RecordState, receipt: Receipt, action: DeliveryAction): boolean {
  const failedDelivery =
    state.phase === "archiving" ? state.deliveryCount : records.failures.deliveryCountOf(receipt.offset);
  switch (action.type) {
    case "accept":
    case "gap":
      return failedDelivery === null;
    case "reject":
      return failedDelivery !== null;
    case "release":
      // A release finishes a record only by failing it on its last delivery.
      return failedDelivery === receipt.deliveryCount;
    case "extend":
    case "return":
      return false;
    default:
      return unreachable(action);
  }
}

/**
 * Neither test suffices alone (SP31). A new leader may know the count of a later delivery, but not its holder. And two
 * deliveries can have the same count, if the first was taken back, or its leader failed before storing it. `holder` is
 * the last holder, whether or not it still has the lock.
 */
function wasDeliveredAgain({ deliveryCount, holder }: RecordState, receipt: Receipt): boolean {
  if (deliveryCount > receipt.deliveryCount) return true;
  if (holder === null) return false;
  return holder.type !== "lease" || holder.leaseId !== receipt.leaseId;
}

/**
 * Settling an unread offset splits a run of records, and failing a record adds a run to dead-letter. Acquisition stops
 * before there are too many of either, but late receipts need no acquisition, and could grow the state without bound
 * (SP35).
 */
function hasRoomFor({ runs, settings }: Records, state: RecordState, { action, deliveryCount }: Settlement): boolean {
  if (state.phase === "unread" && runs.size >= RUNS_MAX) return false;
  const isLastDelivery = deliveryCount >= settings.deliveryCountLimit;
  const failsRecord = action.type === "reject" || (action.type === "release" && isLastDelivery);
  return !failsRecord || runs.runCount("archiving") < ARCHIVING_RUNS_MAX;
}

/**
 * Acts as if the receipt's delivery still had the lock. The record may be in any open phase: available or delayed if
 * the lock has expired or was released, and even unread if an earlier leader granted the lock and did not store it. So
 * the delivery count comes from the receipt, and so does the holder if this leader knows none.
 */
function applyAction(
  records: Records,
  state: RecordState,
  { offset, leaseId, deliveryCount }: Receipt,
  action: DeliveryAction,
  now: Now,
): SettleResult {
  const { settings } = records;
  const holder: Acquirer = state.holder ?? { type: "lease", leaseId, worker: "", lockMs: null };
  const span = { firstOffset: offset, lastOffset: offset };
  const batch = state.batch ?? span;
  const delivery = () => ({ ...span, state: recordState("acquired", { deliveryCount, batch, holder }) });
  switch (action.type) {
    case "accept":
      records.accept(span);
      return OK;
    case "gap":
      records.complete(span);
      return OK;
    case "reject":
      records.reject(delivery(), action.reason, now);
      return OK;
    case "release":
      records.retry(delivery(), { ...action, isReleased: true, cause: RELEASED }, now);
      return OK;
    case "return": {
      // A return takes back a delivery that reached no worker (SP34). There is none to take back if this leader never
      // counted it, or it was already returned. After a release, a worker did have the record: a return would cancel
      // the delay, and the failed attempt would not count towards the delivery limit.
      const isCounted = state.deliveryCount === deliveryCount;
      if (isCounted && !state.isReleased) records.undoDelivery(delivery());
      return OK;
    }
    case "extend": {
      // Either kind shows that the worker has the record, so an expiry counts from here on (SP25).
      const confirmed = withoutReservation(holder);
      if (action.isConfirmation === true) {
        if (isReserved(state)) records.reschedule(span, recordState("acquired", { ...state, holder: confirmed }));
        return OK;
      }
      if (!settings.isRenewEnabled) return { status: "renewal_disabled" };
      // A renewal can arrive after the worker's release. Locking the record again would cancel the release's delay.
      if (state.isReleased) return COMPLETED;
      const leaseLockMs = holder.type === "lease" ? holder.lockMs : null;
      const lockMs = action.lockMs ?? leaseLockMs ?? settings.lockDurationMs;
      records.lockForLease(span, batch, deliveryCount, confirmed, lockMs, now);
      return { status: "ok", lockMs };
    }
    default:
      return unreachable(action);
  }
}
