/**
 * Aborts another producer's transaction by initializing a new producer with its transactional id, like Kafka's
 * `fenceProducers`. The coordinator aborts the open transaction and fences the previous producer.
 */
import type { AbortTransactionReply } from "@vitrine/api";
import type { Admin, TransactionDescription } from "@vitrine/kafka-client";

export async function abortTransaction(
  admin: Admin,
  transactionalId: string,
  dryRun: boolean,
): Promise<AbortTransactionReply> {
  const found = await admin.describeTransaction(transactionalId);
  if (!dryRun) await admin.fenceProducer(transactionalId, found.timeoutMs);
  return {
    transactional_id: transactionalId,
    dry_run: dryRun,
    state: found.state,
    verdict: describeEffect(found),
    producer_id: found.producerId,
    producer_epoch: found.producerEpoch,
    partitions: found.partitions,
  };
}

function describeEffect({ state, producerId, producerEpoch, partitions }: TransactionDescription): string {
  const producer = `producer ${producerId} (epoch ${producerEpoch})`;
  const fenced = `${producer} is fenced: its next write is rejected, and the application must create a new producer`;
  const count = Object.values(partitions).reduce((sum, of) => sum + of.length, 0);
  const where = count === 1 ? "a partition" : `${count} partitions`;
  if (state === "Ongoing") return `its writes to ${where} are aborted; ${fenced}`;
  if (state === "PrepareCommit") return `it is already being committed, and the commit will complete; ${fenced}`;
  if (state === "PrepareAbort") return `it is already being aborted; ${fenced}`;
  return `no transaction is open; ${fenced}`;
}
