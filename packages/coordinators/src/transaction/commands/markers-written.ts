import type { Command } from "../coordinator-types.ts";
import { partitionSet, withoutPartitions } from "../partition-set.ts";
import type { Draft } from "../shard.ts";
import { isPrepared } from "../transaction-state.ts";

/**
 * Records that partitions have their marker, and completes the transaction after the last one. Reports from another
 * delivery are ignored: before transactions v2, the next transaction has the same producer id and epoch, and would be
 * completed without its markers (KAFKA-10080, KAFKA-16352).
 */
export function markersWritten(draft: Draft, command: Command<"markersWritten">): void {
  const { token, transactionalId, producerId, producerEpoch, deliveryId, partitions } = command;
  draft.respond(token, null);
  const entry = draft.shard.entries.get(transactionalId);
  const current = entry?.committed;
  if (!entry || !current || !isPrepared(current.state) || entry.pending || entry.unmarked.size === 0) return;
  if (entry.deliveryId !== deliveryId || current.producerId !== producerId || current.producerEpoch !== producerEpoch)
    return;
  entry.unmarked = withoutPartitions(entry.unmarked, partitionSet(partitions));
  draft.shard.touch(transactionalId);
  if (entry.unmarked.size === 0) draft.complete(entry);
}
