import type { BatchOutline } from "@vitrine/api";

/**
 * Decides the `unknown` transactions of consecutive batches. Below the last stable offset, the broker has named the
 * aborted ones. Above it, the producer's next marker decides, and only a range that reaches the high watermark shows
 * that there is none.
 */
export function settleTransactions(
  batches: readonly BatchOutline[],
  { lastStable, reachesEnd }: { readonly lastStable: number; readonly reachesEnd: boolean },
): BatchOutline[] {
  const outcomes = new Map<number | null, BatchOutline["transaction"]>();
  return batches
    .toReversed()
    .map((batch): BatchOutline => {
      if (batch.marker !== null) outcomes.set(batch.producer_id, batch.marker === "commit" ? "committed" : "aborted");
      if (batch.transaction !== "unknown") return batch;
      if (batch.base_offset < lastStable) return { ...batch, transaction: "committed" };
      return { ...batch, transaction: outcomes.get(batch.producer_id) ?? (reachesEnd ? "open" : "unknown") };
    })
    .toReversed();
}
