/**
 * Ends the transaction of somebody else: a new producer is begun under its transactional id, as Kafka's `fenceProducers` does. The coordinator aborts what is
 * open, and whoever had the id is refused from then on.
 */
import type { AbortTransactionReply, Transaction } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newInitProducerIdRequest } from "@vitrine/protocol/types";
import { Attempts } from "../attempts.ts";
import { fail, failureOf } from "../failure.ts";
import { transactionCall } from "../groups/coordinator-call.ts";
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
  const fenced = `${producer} is fenced: its next write is refused, and the program has to begin anew`;
  const count = Object.values(partitions).reduce((sum, of) => sum + of.length, 0);
  const where = count === 1 ? "a partition" : `${count} partitions`;
  if (state === "Ongoing") return `what it wrote to ${where} never counts; ${fenced}`;
  if (state === "PrepareCommit") return `its commit is decided and will be carried out; ${fenced}`;
  if (state === "PrepareAbort") return `it is being aborted already; ${fenced}`;
  return `no transaction is open; ${fenced}`;
}
