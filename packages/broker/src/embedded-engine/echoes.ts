/** Passes this process's acknowledged writes to its own waiting fetches, which the leader then leaves parked (B111). */
import { randomInt } from "node:crypto";
import type { NodeId, Uuid } from "@vitrine/core";
import type { CallOptions } from "@vitrine/kafka-client/engine";
import { patchBatch } from "@vitrine/protocol/batch";
import {
  ECHO_TAG,
  type FetchRequest,
  numberTag,
  type ProduceRequest,
  type ProduceResponse,
  tagNumber,
} from "@vitrine/protocol/types";

type Listener = NonNullable<CallOptions["onEcho"]>;

/** Beside a larger batch, a fetch costs little. The readers would only receive its bytes twice. */
const BATCH_BYTES_MAX = 4_096;

export class Echoes {
  readonly #tags = [numberTag(ECHO_TAG, randomInt(2 ** 48 - 1))];
  /** The fetches in flight, by topic. */
  readonly #listeners = new Map<Uuid, Set<Listener>>();

  /** Returns the request to send. Call `endFetch` before its result is used. */
  beginFetch(request: FetchRequest, listener: Listener): FetchRequest {
    for (const { topicId } of request.topics)
      this.#listeners.set(topicId, (this.#listeners.get(topicId) ?? new Set()).add(listener));
    return { ...request, unknownTags: this.#tags };
  }

  endFetch(request: FetchRequest, listener: Listener): void {
    for (const { topicId } of request.topics) {
      const listeners = this.#listeners.get(topicId);
      if (listeners?.delete(listener) === true && listeners.size === 0) this.#listeners.delete(topicId);
    }
  }

  /** Returns the request with its small batches marked, or null if no fetch waits for its topics. */
  beginProduce(request: ProduceRequest): ProduceRequest | null {
    if (this.#listeners.size === 0 || request.acks !== -1) return null;
    let isMarked = false;
    const topicData = request.topicData.map((topic) => {
      if (!this.#listeners.has(topic.topicId)) return topic;
      const partitionData = topic.partitionData.map((partition) => {
        const { index, records, unknownTags = [] } = partition;
        if (records === null || records.length > BATCH_BYTES_MAX) return partition;
        isMarked = true;
        return { index, records, unknownTags: [...this.#tags, ...unknownTags] };
      });
      return { name: topic.name, topicId: topic.topicId, partitionData };
    });
    return isMarked ? { ...request, topicData } : null;
  }

  /** Echoes the batches that the leader has confirmed. */
  endProduce({ topicData }: ProduceRequest, { responses }: ProduceResponse, leader: NodeId): void {
    for (const { name, topicId, partitionData } of topicData) {
      const listeners = this.#listeners.get(topicId);
      const results = responses.find((topic) => topic.topicId === topicId || topic.name === name)?.partitionResponses;
      if (listeners === undefined || results === undefined) continue;
      for (const result of results) {
        const { index: partition, baseOffset, logStartOffset: logStart, errorCode } = result;
        const leaderEpoch = tagNumber(result, ECHO_TAG);
        if (errorCode !== 0 || leaderEpoch === null) continue;
        // A copy, because the writer owns its batch.
        const batch = Buffer.from(partitionData.find(({ index }) => index === partition)!.records!);
        patchBatch(batch, baseOffset, leaderEpoch);
        const echo = { topicId, partition, leader, leaderEpoch, baseOffset, logStart, batch };
        for (const listener of listeners) listener(echo);
      }
    }
  }
}
