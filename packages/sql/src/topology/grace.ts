/** The grace periods of windows and joins that specify none (XT5, XT8). */
import { UNIT_MS } from "../language/expression.ts";
import type { JoinWindow, WindowClause } from "../language/statement.ts";

function defaultGraceMs(sizeMs: number): number {
  return Math.max(0, UNIT_MS.DAYS - sizeMs);
}

export function windowGraceMs({ sizeMs, graceMs }: WindowClause, isFinal: boolean): number {
  return graceMs ?? (isFinal ? 0 : defaultGraceMs(sizeMs));
}

export function joinGraceMs({ beforeMs, afterMs, graceMs }: JoinWindow): number {
  return graceMs ?? defaultGraceMs(beforeMs + afterMs);
}
