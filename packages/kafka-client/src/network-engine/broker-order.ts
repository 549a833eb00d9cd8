import type { NodeId } from "@vitrine/core";

/**
 * Orders brokers for metadata requests: the last source of metadata first, then by most recent contact. Brokers apply
 * changes at different times, so alternating would make a new topic disappear briefly and a deleted one reappear.
 */
export function inPreferredOrder(
  live: readonly NodeId[],
  {
    lastSourceId,
    lastContactMs,
  }: { readonly lastSourceId: NodeId | null; readonly lastContactMs: ReadonlyMap<NodeId, number> },
): readonly NodeId[] {
  const rank = (id: NodeId) => (id === lastSourceId ? Number.POSITIVE_INFINITY : (lastContactMs.get(id) ?? 0));
  return live.toSorted((a, b) => (rank(a) === rank(b) ? 0 : rank(b) - rank(a)));
}
