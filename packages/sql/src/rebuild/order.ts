/** Which queries a rebuild includes, when each starts, and when it has caught up. It has no I/O. */
import type { StoredQuery } from "../catalog/catalog-state.ts";
import { sourcesOf } from "../planner/sources.ts";

const reads = ({ definition }: StoredQuery, topic: string) =>
  sourcesOf(definition.plan.root).some((source) => source.topic === topic);

/** The queries whose rebuilds must finish before this one starts (XB4). */
export function awaitedBy(query: StoredQuery, queries: Iterable<StoredQuery>): StoredQuery[] {
  return [...queries].filter((other) => other.rebuild !== undefined && reads(query, other.definition.plan.sink.topic));
}

/** The query and all that read its results, directly or not, each after those that it reads (XB1). */
export function withDependents(root: StoredQuery, queries: readonly StoredQuery[]): StoredQuery[] {
  const visited = new Set<StoredQuery>();
  const readersFirst: StoredQuery[] = [];
  const visit = (query: StoredQuery) => {
    if (visited.has(query)) return;
    visited.add(query);
    for (const other of queries) if (reads(other, query.definition.plan.sink.topic)) visit(other);
    readersFirst.push(query);
  };
  visit(root);
  return readersFirst.reverse();
}

/** By topic, an offset for each partition. */
export type Offsets = ReadonlyMap<string, readonly number[]>;

/** How many offsets lie between `positions` and `ends`. A partition without a position counts from `starts`. */
export function remainingOffsets(starts: Offsets, positions: Offsets, ends: Offsets): number {
  let remaining = 0;
  for (const [topic, offsets] of ends)
    for (const [partition, end] of offsets.entries()) {
      const position = Math.max(starts.get(topic)?.[partition] ?? 0, positions.get(topic)?.[partition] ?? 0);
      remaining += Math.max(0, end - position);
    }
  return remaining;
}
