/** Reads and rewrites the lists of topics and partitions in requests and responses, whose field names differ by API. */
import { type FaultTopic, type Uuid, ZERO_UUID } from "@vitrine/core";

/** A topic as a request names it, depending on its version. */
export interface TopicReference {
  readonly name?: string | null;
  readonly topic?: string;
  readonly topicId?: Uuid;
}

export interface TopicNames {
  readonly version: number;
  nameOf(topic: TopicReference): string;
}

/** What a rule with an error does to one request. */
export interface Failure extends TopicNames {
  readonly errorCode: number;
  readonly errorMessage: string;
  /** The error concerns a topic. Any other, such as NOT_COORDINATOR, fails all of a coordinator's request. */
  readonly isAboutTopic: boolean;
  readonly selectsPartition: (topic: TopicReference, partition: number | null) => boolean;
  /** For a group or a transactional id. */
  readonly selectsKey: (key: string) => boolean;
}

type Selects = Failure["selectsPartition"];
type PartitionOf<Topic, Key extends keyof Topic> = Topic[Key] extends readonly (infer Partition)[] ? Partition : never;

/** A list of topics, each with its partitions in the field `key`. */
export class PartitionList<Topic extends TopicReference, Key extends keyof Topic> {
  readonly #key: Key;
  readonly #indexOf: (partition: PartitionOf<Topic, Key>) => number;

  constructor(key: Key, indexOf: (partition: PartitionOf<Topic, Key>) => number) {
    this.#key = key;
    this.#indexOf = indexOf;
  }

  named(topics: readonly Topic[], names: TopicNames): FaultTopic[] {
    return this.references(topics, () => true).map((topic) => ({ ...topic, name: names.nameOf(topic) }));
  }

  /** The selected partitions, with their topics as the request names them. */
  references(topics: readonly Topic[], selects: Selects): FailedTopic[] {
    return topics.flatMap((topic) => {
      const partitions = this.#partitionsOf(topic)
        .map(this.#indexOf)
        .filter((index) => selects(topic, index));
      const name = topic.name ?? topic.topic ?? "";
      return partitions.length === 0 ? [] : [{ name, topicId: topic.topicId ?? ZERO_UUID, partitions }];
    });
  }

  without(topics: readonly Topic[], selects: Selects): Topic[] {
    return topics.flatMap((topic) => {
      const kept = this.#partitionsOf(topic).filter((partition) => !selects(topic, this.#indexOf(partition)));
      return kept.length === 0 ? [] : [{ ...topic, [this.#key]: kept }];
    });
  }

  /** Replaces or adds the partitions of `errors`. A topic stays one entry, because clients index responses by topic. */
  withErrors(topics: readonly Topic[], errors: readonly Topic[], names: TopicNames): Topic[] {
    const merged = new Map<string, { topic: Topic; partitions: Map<number, PartitionOf<Topic, Key>> }>();
    for (const topic of [...topics, ...errors]) {
      const entry = merged.get(names.nameOf(topic)) ?? { topic, partitions: new Map() };
      merged.set(names.nameOf(topic), entry);
      for (const partition of this.#partitionsOf(topic)) entry.partitions.set(this.#indexOf(partition), partition);
    }
    return Array.from(merged.values(), ({ topic, partitions }) => ({
      ...topic,
      [this.#key]: [...partitions.values()],
    }));
  }

  #partitionsOf(topic: Topic): readonly PartitionOf<Topic, Key>[] {
    return topic[this.#key] as readonly PartitionOf<Topic, Key>[];
  }
}

interface FailedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}
