/** A snapshot of a topic at the time a member subscribed to it. */
export interface TopicAtJoin {
  readonly topicId: string;
  /** The partition count. */
  readonly partitions: number;
  /** Log end offsets by partition, except where the leader did not respond. */
  readonly ends: ReadonlyMap<number, number>;
}

/** `end unknown`: the partition existed when the member subscribed, but its end offset could not be fetched. */
export type FirstOffset = { readonly offset: number } | "log start" | "end unknown";

/**
 * Resolves `latest` for partitions without a committed offset (GM41 to GM43): the log end offset when the member
 * joined, no matter how much later the partition is assigned to it.
 */
export class FirstOffsets {
  readonly #topics = new Map<string, TopicAtJoin>();

  /** Records a topic's end offsets, unless an earlier subscription already did. */
  note(name: string, topic: TopicAtJoin): void {
    if (this.#topics.get(name)?.topicId !== topic.topicId) this.#topics.set(name, topic);
  }

  has(name: string): boolean {
    return this.#topics.has(name);
  }

  /** `topicId` is the topic's current id. */
  of(at: { readonly topic: string; readonly partition: number }, topicId: string): FirstOffset {
    const joined = this.#topics.get(at.topic);
    if (joined === undefined) return "end unknown";
    // The partition was created after the member joined, so all its records are new.
    if (joined.topicId !== topicId || at.partition >= joined.partitions) return "log start";
    const end = joined.ends.get(at.partition);
    return end === undefined ? "end unknown" : { offset: end };
  }
}
