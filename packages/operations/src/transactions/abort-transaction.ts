/**
 * Aborts another producer's transaction by initializing a new producer with its transactional id, like Kafka's
 * `fenceProducers`. The coordinator aborts the open transaction and fences the previous producer.
 */
import type { AbortTransactionReply, Transaction } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newInitProducerIdRequest } from "@vitrine/protocol/types";
import { Attempts, fail, failureOf, transactionCall } from "@vitrine/kafka-client";
import { findTransaction } from "./transaction-reads.ts";

/** Of an id whose coordinator does not say which it had: the default of clients. */
const TIMEOUT_MS = 60_000;

export async function abortTransaction(
  engine: Engine,
  transactionalId: string,
  dryRun: boolean,
): Promise<AbortTransactionReply> {
  const found = await findTransaction(engine, transactionalId);
  if (!dryRun) await fence(engine, transactionalId, found.timeout_ms ?? TIMEOUT_MS);
  return {
    transactional_id: transactionalId,
    dry_run: dryRun,
    state: found.state,
    verdict: verdictOf(found),
    producer_id: found.producer_id,
    producer_epoch: found.producer_epoch ?? -1,
    partitions: found.partitions,
  };
}

/** Asked again while the coordinator writes the markers: the answer comes when the abort is complete. */
async function fence(engine: Engine, transactionalId: string, transactionTimeoutMs: number): Promise<void> {
  const attempts = new Attempts();
  const { body } = await transactionCall(engine, transactionalId, {
    apiKey: ApiKey.InitProducerId,
    body: newInitProducerIdRequest({ transactionalId, transactionTimeoutMs }),
    errorOf: ({ errorCode }) => errorCode,
    attempts,
  });
  const { name, message } = errorFromCode(body.errorCode);
  if (name !== "NONE")
    fail(
      attempts.failure(
        failureOf(name, `transaction ${transactionalId} could not be aborted: ${message}`, { transactionalId }),
      ),
    );
}

function verdictOf({ state, producer_id: id, producer_epoch: epoch, partitions }: Transaction): string {
  const producer = `producer ${id} (epoch ${epoch ?? "unknown"})`;
  const fenced = `${producer} is fenced: its next write is rejected, and the application must create a new producer`;
  const count = Object.values(partitions).reduce((sum, of) => sum + of.length, 0);
  const where = count === 1 ? "a partition" : `${count} partitions`;
  if (state === "Ongoing") return `its writes to ${where} are aborted; ${fenced}`;
  if (state === "PrepareCommit") return `it is already being committed, and the commit will complete; ${fenced}`;
  if (state === "PrepareAbort") return `it is already being aborted; ${fenced}`;
  return `no transaction is open; ${fenced}`;
}
