/**
 * Handles InitProducerId, sent when a producer starts or recovers from an error. It fences the previous producer with
 * that transactional id.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newInitProducerIdResponse, type InitProducerIdRequest } from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import { newEntry, type Draft, type Entry } from "../shard.ts";
import {
  created,
  endOf,
  fenced,
  initialized,
  isExhausted,
  NONE,
  type TransactionMetadata,
} from "../transaction-metadata.ts";
import { isPrepared } from "../transaction-state.ts";

type Init = Command<"initProducerId">;
/** The resulting producer id and epochs. `producerId` is null if a new one must be allocated. */
type Producer = Pick<TransactionMetadata, "producerEpoch" | "lastProducerEpoch"> & {
  readonly producerId: number | null;
};

export function initProducerId(draft: Draft, command: Init, newProducerId: number | null = null): void {
  const { request } = command;
  const error = checkRequest(request, draft.shard.settings.maxTimeoutMs);
  if (error) return reject(draft, command, error);
  const transactionalId = request.transactionalId!;
  const entry = draft.shard.entries.get(transactionalId);
  if (entry?.pending) return reject(draft, command, "CONCURRENT_TRANSACTIONS");
  const current = entry?.committed;
  const { wallMs } = draft.context;
  const { transactionTimeoutMs: timeoutMs } = request;
  if (!entry || !current) {
    if (newProducerId === null) return awaitProducerId(draft, command);
    return write(draft, command, newEntry(transactionalId), created(newProducerId, timeoutMs, wallMs));
  }
  if (!isValidProducerId(request, current)) return reject(draft, command, "PRODUCER_FENCED");
  if (isPrepared(current.state)) return reject(draft, command, "CONCURRENT_TRANSACTIONS");
  if (current.state === "Ongoing") {
    const transactionVersion = draft.shard.transactionVersion();
    const end = endOf(current, { commits: false, transactionVersion }, newProducerId);
    if (!end) return awaitProducerId(draft, command);
    // The client retries, and then gets an epoch above the one that fenced the old transaction.
    return draft.change(entry, fenced(current, end, wallMs), "a producer was reinitialized", (later, failed) =>
      reject(later, command, failed ?? "CONCURRENT_TRANSACTIONS"),
    );
  }
  const next = nextProducer(request, current);
  if (typeof next === "string") return reject(draft, command, next);
  const producerId = next.producerId ?? newProducerId;
  if (producerId === null) return awaitProducerId(draft, command);
  write(draft, command, entry, initialized(current, { ...next, producerId }, timeoutMs, wallMs));
}

function checkRequest(request: InitProducerIdRequest, maxTimeoutMs: number): ErrorName | null {
  const { transactionalId, transactionTimeoutMs, producerId, producerEpoch } = request;
  if (!transactionalId || (producerId === NONE) !== (producerEpoch === NONE)) return "INVALID_REQUEST";
  // Kafka's error when `transaction.two.phase.commit.enable` is false.
  if (request.enable2Pc) return "TRANSACTIONAL_ID_AUTHORIZATION_FAILED";
  if (request.keepPreparedTxn) return "UNSUPPORTED_VERSION";
  return transactionTimeoutMs > 0 && transactionTimeoutMs <= maxTimeoutMs ? null : "INVALID_TRANSACTION_TIMEOUT";
}

/** Whether the request has no producer id, the current one, or the previous one with an exhausted epoch (KIP-360). */
function isValidProducerId(
  { producerId, producerEpoch }: InitProducerIdRequest,
  current: TransactionMetadata,
): boolean {
  return (
    producerId === NONE ||
    producerId === current.producerId ||
    (producerId === current.previousProducerId && isExhausted(producerEpoch))
  );
}

function nextProducer(request: InitProducerIdRequest, current: TransactionMetadata): Producer | ErrorName {
  const { producerEpoch: epoch, lastProducerEpoch: last } = current;
  const isNew = request.producerId === NONE;
  if (isNew || request.producerEpoch === epoch) {
    const lastProducerEpoch = isNew ? NONE : epoch;
    return isExhausted(epoch)
      ? { producerId: null, producerEpoch: 0, lastProducerEpoch }
      : { producerId: current.producerId, producerEpoch: epoch + 1, lastProducerEpoch };
  }
  // A retry after a lost response. If another producer had been initialized since, the last epoch would be unset.
  if (request.producerEpoch === last)
    return { producerId: current.producerId, producerEpoch: epoch, lastProducerEpoch: last };
  return "PRODUCER_FENCED";
}

function awaitProducerId(draft: Draft, command: Init): void {
  draft.requestProducerId(
    command.token,
    (later, producerId) =>
      producerId === null
        ? reject(later, command, "COORDINATOR_LOAD_IN_PROGRESS")
        : initProducerId(later, command, producerId),
    (later, error) => reject(later, command, error ?? "NOT_COORDINATOR"),
  );
}

function write(draft: Draft, command: Init, entry: Entry, to: TransactionMetadata): void {
  const { producerId, producerEpoch } = to;
  draft.change(entry, to, "a producer was initialized", (later, failed) => {
    if (failed) reject(later, command, failed);
    else later.respond(command.token, newInitProducerIdResponse({ producerId, producerEpoch }));
  });
}

function reject(draft: Draft, { token, apiVersion }: Init, error: ErrorName): void {
  const clientError =
    error === "PRODUCER_FENCED" && apiVersion < 4 ? "INVALID_PRODUCER_EPOCH" : coordinatorErrorOf(error);
  draft.respond(token, newInitProducerIdResponse({ errorCode: errorCode(clientError), producerEpoch: NONE }));
}
