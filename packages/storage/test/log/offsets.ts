import { Offset } from "@vitrine/core";
import type { AbortedTransaction, OffsetRange } from "../../src/log/types.ts";

export function range(from: number, upTo: number): OffsetRange {
  return { from: Offset(from), upTo: Offset(upTo) };
}

export function numbers(from: number, upTo: number, step = 1): number[] {
  return Array.from({ length: Math.ceil((upTo - from) / step) }, (_, at) => from + at * step);
}

export function aborted(first: number, marker: number, stable = marker + 1, producerId = 7): AbortedTransaction {
  return { producerId, firstOffset: Offset(first), lastOffset: Offset(marker), lastStableOffset: Offset(stable) };
}
