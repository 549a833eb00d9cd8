/** The map's rows: each topic's heading, followed by its partitions. */
import type { TopicFields } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import type { DrawnHeading } from "./draw-rows.ts";
import { ROW_HEIGHT_PX } from "./map-columns.ts";

export interface MapLine {
  readonly topic: string;
  /** `topic/partition`; null for the heading. */
  readonly key: string | null;
}

export function topicOfKey(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

export function partitionOfKey(key: string): string {
  return key.slice(key.lastIndexOf("/") + 1);
}

/** `keys` has each topic's partitions together. */
export function linesOf(keys: readonly string[]): readonly MapLine[] {
  return [...Map.groupBy(keys, topicOfKey)].flatMap(([topic, own]) => [null, ...own].map((key) => ({ topic, key })));
}

/**
 * The headings of the visible lines, the first of which is at `top`. The first topic's heading stays at the upper edge
 * while its partitions scroll, until the next heading pushes it out.
 */
export function placeHeadings(visible: readonly MapLine[], top: number): { topic: string; top: number }[] {
  const [first] = visible;
  if (first === undefined) return [];
  const later = visible.flatMap(({ topic, key }, at) =>
    key === null && at > 0 ? [{ topic, top: top + at * ROW_HEIGHT_PX }] : [],
  );
  return [{ topic: first.topic, top: Math.min(0, (later[0]?.top ?? Infinity) - ROW_HEIGHT_PX) }, ...later];
}

/** A topic's worst problem, or else its size. */
export function topicNote({
  partitions,
  offline,
  below_min_isr: belowMinIsr,
  urp,
}: TopicFields): Pick<DrawnHeading, "note" | "tone"> {
  if (offline > 0) return { note: `${plural(offline, "partition")} offline`, tone: "bad" };
  if (belowMinIsr > 0) return { note: `${formatInteger(belowMinIsr)} under min ISR`, tone: "bad" };
  if (urp > 0) return { note: `${formatInteger(urp)} under-replicated`, tone: "warn" };
  return { note: plural(partitions, "partition"), tone: "quiet" };
}
