/** Announces the truncations of former leaders as the controller records them (DW6). */
import type { DiscardEvent } from "@vitrine/api";
import type { DiscardInfo, Engine, TopicDiscards } from "@vitrine/kafka-client/engine";

/** A broker that returns may truncate thousands of partitions, which must not push all other events out of the ring. */
export const EVENTS_PER_TOPIC_MAX = 10;

export class DiscardEvents {
  readonly #engine: Pick<Engine, "discards" | "metadataPosition">;
  #seen: readonly TopicDiscards[] | undefined;
  #seenOffset = 0;

  constructor(engine: Pick<Engine, "discards" | "metadataPosition">) {
    this.#engine = engine;
  }

  /** The events of the discards that were recorded since the last call, and the topics whose list may have changed. */
  take(): { readonly events: DiscardEvent[]; readonly topics: string[] } {
    const [topics, from, upTo] = [
      this.#engine.discards?.list(),
      this.#seenOffset,
      this.#engine.metadataPosition().offset,
    ];
    const before = this.#seen;
    this.#seen = topics;
    this.#seenOffset = upTo;
    if (topics === undefined || topics === before) return { events: [], topics: [] };
    const events = topics.flatMap(({ topic, discards }) => {
      const added = discards.filter(({ metadataOffset }) => metadataOffset >= from && metadataOffset < upTo);
      const shown = added.toSorted((a, b) => b.acknowledged - a.acknowledged).slice(0, EVENTS_PER_TOPIC_MAX);
      const omitted = added.length - shown.length;
      return shown.map((discard, at) => eventOf(topic, discard, at === shown.length - 1 ? omitted : 0));
    });
    return { events, topics: [...(before ?? []), ...topics].map(({ topic }) => topic) };
  }
}

function eventOf(topic: string, discard: DiscardInfo, omitted: number): DiscardEvent {
  return {
    type: "discard",
    topic,
    p: discard.partition,
    broker: discard.brokerId,
    epoch: discard.leaderEpoch,
    first_offset: discard.fromOffset,
    last_offset: discard.toOffset - 1,
    acknowledged: discard.acknowledged,
    exact: discard.isExact,
    cause: discard.cause,
    leader: discard.newLeaderId,
    omitted,
  };
}
