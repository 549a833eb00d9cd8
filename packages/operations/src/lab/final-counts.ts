/** The final counts for a scenario's producers: the responses that each received, compared with the log. */
import type { LabClient } from "@vitrine/api";
import type { Producer } from "./producer.ts";
import type { ReadBack } from "./read-back.ts";

const NOTHING: ReadonlyMap<number, number> = new Map();

export function finalCounts(producers: readonly Producer[], found: ReadBack): readonly LabClient[] {
  return producers.map(({ plan: { name, about }, ledger }) => ({
    name,
    about,
    counts: ledger.compare(found.get(name) ?? NOTHING),
  }));
}

/** `3 records`, `1 record`. */
export function records(count: number): string {
  return count === 1 ? "1 record" : `${count} records`;
}
