import type { ViewEvent } from "@vitrine/api";
import type { Tone } from "../../ui/status.tsx";
import { nodesOf, toneOf } from "./event-attributes.ts";

const weight: Record<Tone, number> = { bad: 5, note: 4, warn: 3, accent: 2, good: 1, quiet: 0 };

/** A timeline marker: one event, or several that would overlap. */
export interface TimelineMarker {
  /** The most severe event; the newest one if several are equally severe. */
  readonly event: ViewEvent;
  /** A node id, or `cluster`. */
  readonly row: string;
  readonly x: number;
  readonly count: number;
}

/** Places events in the rows of their nodes, merging nearby events into one marker with a count. */
export function mergeMarkers(
  events: readonly ViewEvent[],
  { x, clusterPx }: { x: (ts: number) => number; clusterPx: number },
): TimelineMarker[] {
  const marks: { event: ViewEvent; row: string; x: number; count: number }[] = [];
  const open = new Map<string, (typeof marks)[number]>();
  for (const event of events) {
    const own = nodesOf(event.e);
    const at = x(event.ts);
    for (const row of own.length === 0 ? ["cluster"] : own.map(String)) {
      const neighbour = open.get(row);
      if (neighbour && at - neighbour.x < clusterPx) {
        neighbour.count += 1;
        if (weight[toneOf(event.e)] >= weight[toneOf(neighbour.event.e)]) neighbour.event = event;
        continue;
      }
      const mark = { event, row, x: at, count: 1 };
      open.set(row, mark);
      marks.push(mark);
    }
  }
  return marks;
}
