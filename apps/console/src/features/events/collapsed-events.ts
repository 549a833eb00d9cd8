import type { LiveEvent, ViewEvent } from "@vitrine/api";
import { plural } from "../../format/numbers.ts";
import { isHarmful } from "./event-attributes.ts";

/** Events with a common cause, shown as one row. */
export interface CollapsedEvents {
  /** In order; at least `groupSizeMin`. */
  readonly events: readonly ViewEvent[];
  readonly text: string;
}

/** Smaller groups are listed individually. */
const groupSizeMin = 5;
/** The largest gap between consecutive events of a group. */
const groupGapMs = 2_000;

/** Collapses the partition events caused by one broker change into one row, at the position of the last of them. */
export function collapseEvents(events: readonly ViewEvent[]): readonly (ViewEvent | CollapsedEvents)[] {
  const groups = new Map<ViewEvent, ViewEvent[]>();
  const open = new Map<string, { events: ViewEvent[]; partitions: Set<string> }>();
  for (const event of events) {
    const { e } = event;
    // A broker can fail, return and fail again within the gap. Each failure gets its own rows.
    if (e.type === "broker")
      for (const [cause, group] of open) if (isLossOf(group.events[0]!.e, e.broker)) open.delete(cause);
    if (e.type !== "leader" && e.type !== "isr" && e.type !== "discard") continue;
    const [cause, partition] = [causeOf(e), `${e.topic}/${e.p}`];
    let group = open.get(cause);
    if (group === undefined || group.partitions.has(partition) || event.ts - group.events.at(-1)!.ts > groupGapMs)
      open.set(cause, (group = { events: [], partitions: new Set() }));
    group.events.push(event);
    group.partitions.add(partition);
    groups.set(event, group.events);
  }
  return events.flatMap((event): (ViewEvent | CollapsedEvents)[] => {
    const group = groups.get(event);
    if (group === undefined || group.length < groupSizeMin) return [event];
    return event === group.at(-1) ? [{ events: group, text: textOf(group) }] : [];
  });
}

/** The grouping key. */
function causeOf(e: Extract<LiveEvent, { type: "leader" | "isr" | "discard" }>): string {
  if (e.type === "discard") return `discard ${e.broker} ${isHarmful(e)}`;
  return e.type === "leader" ? `leader ${e.from} ${e.leader < 0}` : `isr +${e.added.join()} -${e.removed.join()}`;
}

/** Whether the broker lost a leadership or its place in an ISR. */
function isLossOf(e: LiveEvent, broker: number): boolean {
  return e.type === "leader" ? e.from === broker : e.type === "isr" && e.removed.includes(broker);
}

function textOf(events: readonly ViewEvent[]): string {
  const { e } = events[0]!;
  const tookMs = events.at(-1)!.ts - events[0]!.ts;
  const took = tookMs > 0 ? ` within ${tookMs < 1_000 ? `${tookMs} ms` : `${(tookMs / 1_000).toFixed(1)} s`}` : "";
  const partitions = plural(events.length, "partition");
  if (e.type === "leader") {
    if (e.leader < 0) return `${partitions} went offline after losing their leader, broker ${e.from}${took}`;
    const to = [...new Set(events.map((event) => (event.e.type === "leader" ? event.e.leader : -1)))].sort(
      (a, b) => a - b,
    );
    const before = e.from < 0 ? "got a leader" : `moved from broker ${e.from}`;
    return `${partitions} ${before}: now led by ${to.length === 1 ? "broker" : "brokers"} ${to.join(", ")}${took}`;
  }
  if (e.type === "discard") {
    const count = events.reduce((sum, event) => sum + 1 + (event.e.type === "discard" ? event.e.omitted : 0), 0);
    const consequence = isHarmful(e) ? "acknowledged records may be lost" : "none of these writes was acknowledged";
    const ranges = plural(count, "range");
    return `Broker ${e.broker} discarded ${ranges} of records that it had written as leader: ${consequence}`;
  }
  if (e.type !== "isr") return partitions;
  const who = (nodes: readonly number[]) => `${nodes.length === 1 ? "Broker" : "Brokers"} ${nodes.join(", ")}`;
  return e.removed.length > 0
    ? `${who(e.removed)} left the ISR of ${partitions}${took}`
    : `${who(e.added)} joined the ISR of ${partitions}${took}`;
}
