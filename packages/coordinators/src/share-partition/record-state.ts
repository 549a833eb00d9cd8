/** The in-memory state of a record. Consecutive records with the same state share one object. */
import type { ShareStateRange } from "@vitrine/protocol/types";
import { encodeLease } from "./stored-lease.ts";
import type { Acquirer } from "./types.ts";

export interface Span {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

export interface RecordState {
  /** An unread record is available too, but belongs to no delivery batch and does not count as open. */
  readonly phase: "unread" | "available" | "acquired" | "delayed" | "archiving" | "complete";
  readonly deliveryCount: number;
  /** The delivery batch (SP11), compared by identity. */
  readonly batch: Span | null;
  /** The current or last holder of the lock; null if the lock was granted by an earlier leader. */
  readonly holder: Acquirer | null;
  /** The holder gave the record up, as opposed to losing the lock. */
  readonly isReleased: boolean;
  /** The monotonic time at which the lock or delay ends. */
  readonly deadlineMs: number;
  /** The wall-clock time at which the delay or a lease's lock ends. It remains when the delay has ended (SP72). */
  readonly availableAtMs: number;
  readonly reason: string | null;
  /** The sequence of the update that stores an archiving record's state. */
  readonly sequence: number;
}

/** Always with the same fields in the same order, which keeps property access monomorphic. */
export function recordState(phase: RecordState["phase"], fields: Partial<RecordState> = {}): RecordState {
  return {
    phase,
    deliveryCount: fields.deliveryCount ?? 0,
    batch: fields.batch ?? null,
    holder: fields.holder ?? null,
    isReleased: fields.isReleased ?? false,
    deadlineMs: fields.deadlineMs ?? Infinity,
    availableAtMs: fields.availableAtMs ?? 0,
    reason: fields.reason ?? null,
    sequence: fields.sequence ?? 0,
  };
}

export const UNREAD = recordState("unread");
export const COMPLETE = recordState("complete");

export function isSameState(a: RecordState, b: RecordState): boolean {
  return (
    a.phase === b.phase &&
    a.deliveryCount === b.deliveryCount &&
    a.batch === b.batch &&
    a.holder === b.holder &&
    a.isReleased === b.isReleased &&
    a.deadlineMs === b.deadlineMs &&
    a.availableAtMs === b.availableAtMs &&
    a.reason === b.reason &&
    a.sequence === b.sequence
  );
}

/** SP25: the record is locked, but may not have reached a worker. */
export function isReserved({ phase, holder }: RecordState): boolean {
  return phase === "acquired" && holder?.type === "lease" && holder.isReserved === true;
}

const ordinaryHolders = new WeakMap<Acquirer, Acquirer>();

/** The holder without its reservation. It is always the same object, so that the records of a lease stay one run. */
export function withoutReservation(holder: Acquirer): Acquirer {
  if (holder.type !== "lease" || holder.isReserved !== true) return holder;
  return ordinaryHolders.getOrInsertComputed(holder, () => ({ ...holder, isReserved: false }));
}

export function lengthOf(span: Span): number {
  return span.lastOffset - span.firstOffset + 1;
}

/** SP51: a locked record is stored as it was before its acquisition, with the lease if it has one. */
export function storedRange({ firstOffset, lastOffset }: Span, state: RecordState): ShareStateRange {
  const { phase, deliveryCount, availableAtMs, reason, holder } = state;
  return {
    firstOffset,
    lastOffset,
    state: phase === "complete" || phase === "archiving" ? phase : "available",
    deliveryCount: phase === "acquired" ? deliveryCount - 1 : deliveryCount,
    availableAtMs,
    reason: phase === "acquired" && holder?.type === "lease" ? encodeLease(holder) : reason,
  };
}
