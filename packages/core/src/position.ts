/** A reader's position in a partition. */
export interface Position {
  readonly offset: number;
  /** Leader epoch of the record before `offset`; -1: not known, so truncation cannot be told. */
  readonly epoch: number;
  /** Beginning of the id of the topic that this is a position in; absent: in whichever has the name now. */
  readonly topic?: string;
}

/** The start of the zero id, in stored cursors of topics on brokers without topic ids: it names no topic. */
export const NO_TOPIC_ID = "AAAAAA";

/** Whether a position may be in the topic with this id: false only where it says that it is in another. */
export function isInTopic({ topic }: Position, topicId: string): boolean {
  return topic === undefined || topic === NO_TOPIC_ID || topicId.startsWith(topic);
}

/** Key of a partition where several topics meet. */
export function partitionKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}
