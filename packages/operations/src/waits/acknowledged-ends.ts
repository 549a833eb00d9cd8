/**
 * A write with `acks=1` is acknowledged before it is below the high watermark. For a moment, a partition then looks as
 * if the record did not exist, and both "caught up" and "this record is absent" would be true (GR5).
 */
import { partitionKey } from "@vitrine/core";
import { logEndOffsets } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

const LIST_MS = 2_000;

/** For one wait. */
export class AcknowledgedEnds {
  readonly #ends = new Map<string, number>();

  /**
   * The leaders' log ends at the first call, by partition, so that a busy producer cannot prolong the wait. A later
   * call returns less if a new leader lacks those records. Throws if a leader does not respond.
   */
  async of(engine: Engine, topic: TopicInfo): Promise<number[]> {
    const partitions = [...topic.partitions.keys()];
    const current = await logEndOffsets(engine, { topic, partitions, deadline: performance.now() + LIST_MS });
    return partitions.map((partition) => {
      const key = partitionKey(topic.topicId, partition);
      const end = Math.min(current.get(partition)!, this.#ends.get(key) ?? Infinity);
      this.#ends.set(key, end);
      return end;
    });
  }
}
