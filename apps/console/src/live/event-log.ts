import type { LiveEvent, ViewEvent } from "@vitrine/api";

/** The oldest events are dropped in batches, which amortizes the cost. */
const capacity = 5_000;
const slack = 500;

/** Cluster events in arrival order, deduplicated. Stored outside React, like the metric history. */
export class EventLog {
  #items: ViewEvent[] = [];
  #dropped = 0;
  readonly #seen = new Set<string>();

  /** The number of events ever added, which readers use as a version. */
  get total(): number {
    return this.#dropped + this.#items.length;
  }

  /** Oldest first. */
  get items(): readonly ViewEvent[] {
    return this.#items;
  }

  /** Ignores duplicates, which the server can send after a reconnect. */
  add(event: ViewEvent): boolean {
    const id = eventKey(event);
    if (this.#seen.has(id)) return false;
    this.#seen.add(id);
    this.#items.push(event);
    if (this.#items.length > capacity + slack) {
      for (const old of this.#items.splice(0, this.#items.length - capacity)) {
        this.#seen.delete(eventKey(old));
        this.#dropped += 1;
      }
    }
    return true;
  }

  /** The retained events after the first `total`. */
  since(total: number): readonly ViewEvent[] {
    return this.#items.slice(Math.max(0, total - this.#dropped));
  }
}

/** Identifies an event by its cursor and subject, because one metadata record can produce several events. */
export function eventKey(event: ViewEvent): string {
  return `${event.next}|${event.ts}|${event.e.type}|${subjectOf(event.e)}`;
}

function subjectOf(e: LiveEvent): string | number {
  // Groups have no record in the metadata log, so many of their events share a cursor.
  if (e.type === "group") return [e.group, e.change, e.state, e.generation, e.member ?? ""].join("/");
  if ("p" in e) return `${e.topic}/${e.p}`;
  if ("topic" in e) return e.topic;
  if ("broker" in e) return e.broker;
  if ("node" in e) return e.node;
  return "name" in e ? e.name : "";
}

export const eventLog = new EventLog();
