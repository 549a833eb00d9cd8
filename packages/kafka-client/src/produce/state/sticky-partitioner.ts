/**
 * Chooses partitions for records without a key. It sticks to one partition until a batch is sent to it, then picks
 * another at random (KIP-480), favouring partitions with shorter queues (KIP-794). When many clients send small records
 * concurrently, it sticks for a full batch, so that records arriving during a request form the next batch instead of
 * being spread over all partitions. Leaderless partitions are skipped while any other has a leader.
 */
import type { Random } from "@vitrine/core";
import { randomBelow } from "@vitrine/core";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";

/** Beyond this many topics, all choices are discarded. */
const TOPICS_MAX = 10_000;
/** A batch with fewer records indicates few concurrent writers. */
const BUSY_RECORDS = 4;
/** Kafka's `batch.size`. */
export const FULL_BATCH_BYTES = 16_384;

interface Choice {
  readonly partition: number;
  /** Bytes sent since the partition was chosen. */
  bytes: number;
}

export class StickyPartitioner {
  readonly #random: Random;
  readonly #chosen = new Map<string, Choice>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** The partition for the next record without a key. `queued` returns a partition's backlog, in any unit. */
  choose(topicId: string, partitions: readonly PartitionInfo[], queued: (partition: number) => number): number {
    const current = this.#chosen.get(topicId)?.partition;
    if (current !== undefined && partitions[current] !== undefined && partitions[current].leader !== -1) return current;
    const drawn = draw(partitions, queued, this.#random);
    if (this.#chosen.size >= TOPICS_MAX) this.#chosen.clear();
    this.#chosen.set(topicId, { partition: drawn, bytes: 0 });
    return drawn;
  }

  /** Switches to another partition, unless writers are concurrent and have not yet sent a full batch. */
  onBatchSent(topicId: string, partition: number, { records, bytes }: { records: number; bytes: number }): void {
    const choice = this.#chosen.get(topicId);
    if (choice?.partition !== partition) return;
    choice.bytes += bytes;
    if (records < BUSY_RECORDS || choice.bytes >= FULL_BATCH_BYTES) this.#chosen.delete(topicId);
  }

  /** The partition is slow: the next record without a key gets a new choice. */
  leave(topicId: string, partition: number): void {
    if (this.#chosen.get(topicId)?.partition === partition) this.#chosen.delete(topicId);
  }
}

function draw(partitions: readonly PartitionInfo[], queued: (partition: number) => number, random: Random): number {
  const led = partitions.filter((partition) => partition.leader !== -1);
  const candidates = led.length > 0 ? led : partitions;
  const loads = candidates.map((candidate) => queued(candidate.partition));
  // As in Kafka: the weight of a partition is how far it is below the longest queue, plus one.
  const longest = Math.max(...loads);
  const weights = loads.map((load) => longest - load + 1);
  let at = randomBelow(
    random,
    weights.reduce((sum, weight) => sum + weight, 0),
  );
  for (let i = 0; i < candidates.length; i++) {
    at -= weights[i]!;
    if (at < 0) return candidates[i]!.partition;
  }
  return candidates.at(-1)!.partition;
}
