/** The mirror's position in one source partition, checked against the identity of its topic (IO92a). */
import type { Position } from "@vitrine/connect/plugin";

export interface FetchPosition {
  readonly offset: number;
  /** Leader epoch of the records before the offset, so that the broker reports a truncation; -1: unknown. */
  readonly epoch: number;
}

export class SourcePartition {
  readonly topic: string;
  readonly partition: number;
  /** Replaced on every move, so that a response to an earlier request can be recognized. null: not started yet. */
  next: FetchPosition | null = null;
  /** The source offset of the last record that was returned by a poll. */
  given: Position | null;
  /** The last offset sync. */
  synced: { readonly upstream: number; readonly downstream: number; readonly topicId: unknown } | null = null;
  /** null: unknown, as in offsets of earlier releases and of MirrorMaker. */
  #topicId: string | null = null;
  /** Old brokers have no ids. The substitute that the engine gives holds only while this task runs. */
  #isStorable = false;

  constructor(topic: string, partition: number, stored: Position | null) {
    this.topic = topic;
    this.partition = partition;
    this.given = stored;
    if (stored?.["offset"] === undefined) return;
    const { offset, leader_epoch: epoch = -1, topic_id: topicId } = stored;
    this.next = { offset: Number(offset) + 1, epoch: Number(epoch) };
    this.#isStorable = typeof topicId === "string";
    if (typeof topicId === "string") this.#topicId = topicId;
  }

  /** Takes the id that the topic has now. True: the topic was recreated, and is read from its start. */
  follow(topicId: string, isStorable = true): boolean {
    const isRecreated = this.#topicId !== null && this.#topicId !== topicId && this.#isStorable === isStorable;
    this.#isStorable = isStorable;
    this.#topicId = topicId;
    if (isRecreated) this.next = { offset: 0, epoch: -1 };
    return isRecreated;
  }

  /** `epoch` may be that of a later record of the same response. */
  sourceOffset(offset: number, epoch: number): Position {
    return !this.#isStorable
      ? { offset, leader_epoch: epoch }
      : { offset, leader_epoch: epoch, topic_id: this.#topicId };
  }
}
