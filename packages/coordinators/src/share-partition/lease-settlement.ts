/**
 * Applies a queue worker's acknowledgement, a settlement, to one record (SP30 to SP35). The worker identifies its
 * delivery with a receipt: the offset, lease id, delivery count and state epoch. A receipt stays valid after its lock
 * expires or the leader changes, until the record is delivered again, so that finished work is not repeated.
 */
import { unreachable } from "@vitrine/core";
import type { Settlement, SettleResult } from "@vitrine/protocol/types";
import { runNow } from "./delays.ts";
import { ARCHIVING_RUNS_MAX, DELIVERY_COUNT_MAX, RUNS_MAX } from "./limits.ts";
import { recordState } from "./record-state.ts";
import { RELEASED, type Records } from "./records.ts";
import { reopen } from "./reopen.ts";
import type { Acquirer, Now } from "./types.ts";

const OK: SettleResult = { status: "ok" };
const COMPLETED: SettleResult = { status: "completed" };
const REDELIVERED: SettleResult = { status: "redelivered" };
const STALE: SettleResult = { status: "stale" };

/**
 * Whether a finished record already has the outcome that the action asks for. If so, the settlement succeeds, so that a
 * worker can retry after a lost response (SP33). `failedCount` is the delivery count of a record that is being
 * dead-lettered, or else null. A record with no remembered failure counts as accepted.
 */
function hasOutcome(
  records: Records,
  { offset, deliveryCount, action }: Settlement,
  failedCount: number | null,
): boolean {
  const failedDelivery = failedCount ?? records.failures.deliveryCountOf(offset);
  switch (action.type) {
    case "accept":
    case "gap":
      return failedDelivery === null;
    case "reject":
      return failedDelivery !== null;
    case "release":
      return failedDelivery === deliveryCount;
    case "run_now":
    case "reopen":
    case "extend":
    case "return":
      return false;
    default:
      return unreachable(action);
  }
}

export function settle(records: Records, settlement: Settlement, endOffset: number, now: Now): SettleResult {
  const { runs, settings } = records;
  const { offset, leaseId, deliveryCount, action } = settlement;
  if (action.type === "run_now") return runNow(records, offset, endOffset, now);
  if (action.type === "reopen") return reopen(records, offset, endOffset, now);
  // The state epoch changes when the share partition is reset or created again, which invalidates earlier receipts.
  if (settlement.stateEpoch !== records.stateEpoch) return STALE;
  if (offset < 0 || offset >= Math.max(endOffset, runs.endOffset)) return STALE;
  if (deliveryCount < 1 || deliveryCount > DELIVERY_COUNT_MAX) return STALE;

  const state = offset < runs.startOffset ? null : runs.at(offset).state;
  if (!state || state.phase === "complete" || state.phase === "archiving") {
    return hasOutcome(records, settlement, state?.phase === "archiving" ? state.deliveryCount : null) ? OK : COMPLETED;
  }
  const isSameLease = state.holder?.type === "lease" && state.holder.leaseId === leaseId;
  if (state.deliveryCount > deliveryCount || (state.holder && !isSameLease)) return REDELIVERED;
  // Settling an unread offset splits a run of records, and failing a record adds a run to dead-letter. Both counts are
  // capped, so that late receipts cannot grow the state without bound (SP35).
  if (state.phase === "unread" && runs.size >= RUNS_MAX) return STALE;
  const fails = action.type === "reject" || (action.type === "release" && deliveryCount >= settings.deliveryCountLimit);
  if (fails && runs.runCount("archiving") >= ARCHIVING_RUNS_MAX) return STALE;

  // The record has no holder if its lock expired or this leader never saw it, so rebuild the holder from the receipt.
  const holder: Acquirer = state.holder ?? { type: "lease", leaseId, worker: "", lockMs: null };
  const span = { firstOffset: offset, lastOffset: offset };
  const batch = state.batch ?? span;
  const delivery = () => ({ ...span, state: recordState("acquired", { deliveryCount, batch, holder }) });
  switch (action.type) {
    case "accept":
      records.accept(span);
      return OK;
    case "gap":
      if (action.isRemoved === true) records.lose(span);
      else records.complete(span);
      return OK;
    case "reject":
      records.reject(delivery(), action.reason, now);
      return OK;
    case "release":
      records.retry(delivery(), { ...action, isReleased: true, cause: RELEASED }, now);
      return OK;
    case "return":
      if (state.deliveryCount === deliveryCount && !state.isReleased) records.undoDelivery(delivery());
      return OK;
    case "extend": {
      if (!settings.isRenewEnabled) return { status: "renewal_disabled" };
      // A renewal can arrive after the worker's release. Locking the record again would cancel the release's delay.
      if (state.isReleased) return COMPLETED;
      const lockMs = action.lockMs ?? (holder.type === "lease" ? holder.lockMs : null) ?? settings.lockDurationMs;
      records.lockForLease(span, batch, deliveryCount, holder, lockMs, now);
      return { status: "ok", lockMs };
    }
    default:
      return unreachable(action);
  }
}
