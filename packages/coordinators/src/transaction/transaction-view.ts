/** A snapshot of a transactional id's committed state. */
import type { TopicPartition } from "@vitrine/core";
import { listPartitions } from "./partition-set.ts";
import { partitionsOf, type Entry } from "./shard.ts";
import type { TransactionState } from "./transaction-state.ts";

export interface CoordinatedTransaction {
  readonly transactionalId: string;
  readonly state: TransactionState;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** The wall-clock start of the latest transaction; null if there was none. */
  readonly startedMs: number | null;
  /** The wall-clock time of the last change. */
  readonly updatedMs: number;
  /** The partitions of an ongoing transaction, or those of a prepared one that have no marker yet. */
  readonly partitions: readonly TopicPartition[];
}

/** Returns null until the id's first record is committed. */
export function coordinatedTransaction(entry: Entry): CoordinatedTransaction | null {
  const { transactionalId, committed } = entry;
  if (!committed) return null;
  const { state, producerId, producerEpoch, timeoutMs, startedMs, updatedMs } = committed;
  const partitions = [...listPartitions(partitionsOf(entry))];
  return {
    transactionalId,
    state,
    producerId,
    producerEpoch,
    timeoutMs,
    startedMs: startedMs < 0 ? null : startedMs,
    updatedMs,
    partitions,
  };
}
