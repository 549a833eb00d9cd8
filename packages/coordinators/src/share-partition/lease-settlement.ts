/** What a receipt can do to its record (SP30 to SP35). */
import { unreachable } from "@vitrine/core";
import type { Settlement, SettleResult } from "@vitrine/protocol/types";
import { runNow } from "./delays.ts";
import { ARCHIVING_RUNS_MAX, DELIVERY_COUNT_MAX, RUNS_MAX } from "./limits.ts";
import { recordState } from "./record-state.ts";
import { REJECTED, RELEASED, type Records } from "./records.ts";
import { reopen } from "./reopen.ts";
import type { Acquirer, Now } from "./types.ts";

const OK: SettleResult = { status: "ok" };
const COMPLETED: SettleResult = { status: "completed" };
const REDELIVERED: SettleResult = { status: "redelivered" };
const STALE: SettleResult = { status: "stale" };

/** SP33: whether a complete or archiving record has the outcome that the action would have given it. */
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
  if (settlement.stateEpoch !== records.stateEpoch) return STALE;
  if (offset < 0 || offset >= Math.max(endOffset, runs.endOffset)) return STALE;
  if (deliveryCount < 1 || deliveryCount > DELIVERY_COUNT_MAX) return STALE;

  const state = offset < runs.startOffset ? null : runs.at(offset).state;
  if (!state || state.phase === "complete" || state.phase === "archiving") {
    return hasOutcome(records, settlement, state?.phase === "archiving" ? state.deliveryCount : null) ? OK : COMPLETED;
  }
  const isSameLease = state.holder?.type === "lease" && state.holder.leaseId === leaseId;
  if (state.deliveryCount > deliveryCount || (state.holder && !isSameLease)) return REDELIVERED;
  if (state.phase === "unread" && runs.size >= RUNS_MAX) return STALE;
  const fails = action.type === "reject" || (action.type === "release" && deliveryCount >= settings.deliveryCountLimit);
  if (fails && runs.runCount("archiving") >= ARCHIVING_RUNS_MAX) return STALE;

  // The receipt is the only evidence of a delivery by an earlier leader.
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
      records.fail(delivery(), action.reason ?? REJECTED);
      return OK;
    case "release":
      records.retry(delivery(), { isReleased: true, delayMs: action.delayMs, reason: action.reason ?? RELEASED }, now);
      return OK;
    case "return":
      if (state.deliveryCount === deliveryCount && !state.isReleased) records.undoDelivery(delivery());
      return OK;
    case "extend": {
      if (!settings.isRenewEnabled) return { status: "renewal_disabled" };
      // A renewal that a release overtook must not cancel the release's delay.
      if (state.isReleased) return COMPLETED;
      const lockMs = action.lockMs ?? (holder.type === "lease" ? holder.lockMs : null) ?? settings.lockDurationMs;
      records.lockForLease(span, batch, deliveryCount, holder, lockMs, now);
      return { status: "ok", lockMs };
    }
    default:
      return unreachable(action);
  }
}
