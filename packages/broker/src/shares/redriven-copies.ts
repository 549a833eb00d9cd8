/** Hides the copies that a redrive wrote for another queue (QD6 in packages/queues/SPEC.md). */
import { isForOtherQueues, type QueueOfTopic } from "@vitrine/protocol";
import type { ReadBatch } from "./share-reader.ts";

/**
 * The copies are skipped like aborted records. Compressed batches are left to the HTTP API, which decodes them anyway.
 */
export function hideForeignCopies(batches: readonly ReadBatch[], reader: QueueOfTopic): readonly ReadBatch[] {
  return batches.map((read) => {
    const isForeign = read.kind === "data" && isForOtherQueues(read.batch, reader);
    return isForeign ? { ...read, kind: "aborted" } : read;
  });
}
