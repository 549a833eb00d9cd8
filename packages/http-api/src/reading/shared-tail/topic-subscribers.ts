import { RecentRate } from "@vitrine/monitoring/live-state";
import type { Subscribers } from "@vitrine/operations";
import type { Positions } from "../reader/reader-state.ts";

/** The counter that a topic's subscribers share. */
export interface SubscriberCounts {
  records: number;
}

interface Subscriber {
  readonly name: string;
  /** False until it has found its start. */
  reads(partition: number): boolean;
  positions(): Positions;
}

/** The open tails of each topic and the records that they take, for the data-flow graph (FW4) and /replica-logs. */
export class TopicSubscribers {
  /** Bounded by the limits on readers. */
  readonly #topics = new Map<
    string,
    SubscriberCounts & { readonly meter: RecentRate; readonly all: Set<Subscriber> }
  >();

  join(topic: string, nowMs: number, subscriber: Subscriber): SubscriberCounts {
    const counts = this.#topics.getOrInsertComputed(topic, () => ({
      records: 0,
      meter: new RecentRate(nowMs),
      all: new Set(),
    }));
    counts.all.add(subscriber);
    return counts;
  }

  leave(topic: string, subscriber: Subscriber): void {
    const { all } = this.#topics.get(topic)!;
    all.delete(subscriber);
    if (all.size === 0) this.#topics.delete(topic);
  }

  report(nowMs: number): { readonly topic: string; readonly count: number; readonly rate: number | null }[] {
    return Array.from(this.#topics, ([topic, { all, records, meter }]) => ({
      topic,
      count: all.size,
      rate: meter.sample(records, nowMs),
    }));
  }

  /** The oldest `limit` subscribers of each partition. A broadcast has thousands, which are only counted. */
  positions(topic: string, partitions: readonly number[], limit: number): Subscribers[] {
    const all = [...(this.#topics.get(topic)?.all ?? [])];
    const known = new Map<Subscriber, Positions>();
    return partitions.map((partition) => {
      const reading = all.filter((subscriber) => subscriber.reads(partition));
      const listed = reading.slice(0, limit).flatMap((subscriber) => {
        if (!known.has(subscriber)) known.set(subscriber, subscriber.positions());
        const position = known.get(subscriber)!.get(partition)?.offset;
        return position === undefined ? [] : { name: subscriber.name, position };
      });
      return { partition, listed, omitted: Math.max(0, reading.length - limit) };
    });
  }
}
