/** The grace periods of windows and joins that specify none (XT5, XT8). */
import { UNIT_MS } from "../language/expression.ts";
import type { JoinWindow, WindowClause } from "../language/statement.ts";

const DEFAULT_GRACE_MS = UNIT_MS.DAYS;

export function windowGraceMs({ graceMs }: WindowClause, isFinal: boolean): number {
  return graceMs ?? (isFinal ? 0 : DEFAULT_GRACE_MS);
}

export function joinGraceMs({ graceMs }: JoinWindow): number {
  return graceMs ?? DEFAULT_GRACE_MS;
}
