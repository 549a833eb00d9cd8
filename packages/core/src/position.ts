/** A reader's position in a partition. */
export interface Position {
  readonly offset: number;
  /** The leader epoch of the record before `offset`. If it is -1 (unknown), truncation cannot be detected. */
  readonly epoch: number;
  /** A prefix of the topic id. If absent, the position applies to whichever topic currently has the name. */
  readonly topic?: string;
}

/** The prefix of the zero UUID, stored in cursors for brokers without topic ids. It matches any topic. */
export const NO_TOPIC_ID = "AAAAAA";

/** Whether a position applies to this topic. False only if it carries a different topic id. */
export function isInTopic({ topic }: Position, topicId: string): boolean {
  return topic === undefined || topic === NO_TOPIC_ID || topicId.startsWith(topic);
}

/** A map key for a topic partition. */
export function partitionKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}

/** A `partitionKey` as Kafka displays it: `orders/3` is `orders-3`. Topic names cannot contain a slash. */
export function partitionText(key: string): string {
  return key.replace("/", "-");
}
