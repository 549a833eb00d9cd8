/** A snapshot of a topic at the time a member subscribed to it. */
export interface TopicAtJoin {
  readonly topicId: string;
  /** How many partitions it had. */
  readonly partitions: number;
  /** Partition to where its log ended; those whose leader did not tell are left out. */
  readonly ends: ReadonlyMap<number, number>;
}

/** `end unknown`: it existed, and nobody has told yet where it ended. */
export type FirstOffset = { readonly offset: number } | "log start" | "end unknown";

/**
 * Resolves `latest` for partitions without a committed offset (GM41 to GM43): the log end offset when the member
 * joined, no matter how much later the partition is assigned to it.
 */
export class FirstOffsets {
  readonly #topics = new Map<string, TopicAtJoin>();

  /** Remembers the ends of a topic; those of an earlier subscription stand. */
  note(name: string, topic: TopicAtJoin): void {
    if (this.#topics.get(name)?.topicId !== topic.topicId) this.#topics.set(name, topic);
  }

  has(name: string): boolean {
    return this.#topics.has(name);
  }

  /** `topicId`: of the topic that has the name now. */
  of(at: { readonly topic: string; readonly partition: number }, topicId: string): FirstOffset {
    const joined = this.#topics.get(at.topic);
    if (joined === undefined) return "end unknown";
    // Nothing of it existed when the member joined, so all of it came later.
    if (joined.topicId !== topicId || at.partition >= joined.partitions) return "log start";
    const end = joined.ends.get(at.partition);
    return end === undefined ? "end unknown" : { offset: end };
  }
}
