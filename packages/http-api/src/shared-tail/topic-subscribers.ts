import { RecentRate } from "@vitrine/monitoring/live-state";

/** The counters that a topic's subscribers share. */
export interface SubscriberCounts {
  count: number;
  records: number;
}

/** Counts the open tails of each topic and the records that they take, for the data-flow graph (FW4). */
export class TopicSubscribers {
  /** Bounded by the limits on readers. */
  readonly #topics = new Map<string, SubscriberCounts & { readonly meter: RecentRate }>();

  join(topic: string, nowMs: number): SubscriberCounts {
    const counts = this.#topics.get(topic) ?? { count: 0, records: 0, meter: new RecentRate(nowMs) };
    this.#topics.set(topic, counts);
    counts.count++;
    return counts;
  }

  leave(topic: string): void {
    if (--this.#topics.get(topic)!.count === 0) this.#topics.delete(topic);
  }

  report(nowMs: number): { readonly topic: string; readonly count: number; readonly rate: number | null }[] {
    return Array.from(this.#topics, ([topic, { count, records, meter }]) => ({
      topic,
      count,
      rate: meter.sample(records, nowMs),
    }));
  }
}
