/**
 * Handles EndTxn (commit or abort). The response is sent once the decision is committed; the markers are written later.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newEndTxnResponse } from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";
import { completed, endOf, isExhausted, NONE, prepared, type TransactionMetadata } from "../transaction-metadata.ts";
import { isPrepared } from "../transaction-state.ts";

type EndTxn = Command<"endTxn">;
/** "repeated": a retry of a request that has already taken effect. */
type Outcome = "end" | "repeated" | ErrorName;

/** The first version of transactions v2, in which every EndTxn bumps the epoch and returns it (KIP-890). */
const FIRST_V2 = 5;

export function endTxn(draft: Draft, command: EndTxn, newProducerId: number | null = null): void {
  const { request, apiVersion, token } = command;
  const { transactionalId } = request;
  if (transactionalId === "") return reject(draft, command, "INVALID_REQUEST");
  const entry = draft.shard.entries.get(transactionalId);
  const current = entry?.committed;
  if (!entry || !current) return reject(draft, command, "INVALID_PRODUCER_ID_MAPPING");
  const isV2 = apiVersion >= FIRST_V2;
  // Waiting additions must be handled first. Otherwise an abort would conflict with the previous transaction's commit
  // and get INVALID_TXN_STATE, which is fatal to the client.
  const hasAdditions = draft.shard.additions.has(entry);
  const check = isV2 ? checkV2 : checkV1;
  // The decision is final, so a retry need not wait for the markers either. Clients back off for up to a second.
  const decided = isPrepared(current.state) ? completed(current, draft.context.wallMs) : null;
  if (decided && check(request, decided, hasAdditions) === "repeated") return respond(draft, command, decided);
  const outcome = check(request, current, entry.pending !== null || hasAdditions);
  if (outcome === "repeated") return respond(draft, command, current);
  if (outcome !== "end") return reject(draft, command, outcome);
  const end = endOf(current, { commits: request.committed, transactionVersion: isV2 ? 2 : 0 }, newProducerId);
  if (!end)
    return draft.requestProducerId(
      token,
      (later, producerId) =>
        producerId === null
          ? reject(later, command, "COORDINATOR_LOAD_IN_PROGRESS")
          : endTxn(later, command, producerId),
      (later, error) => reject(later, command, error ?? "NOT_COORDINATOR"),
    );
  const to = prepared(current, end, draft.context.wallMs);
  draft.change(entry, to, request.committed ? "committed" : "aborted by its producer", (later, failed) => {
    if (failed) reject(later, command, failed);
    else respond(later, command, completed(to, later.context.wallMs));
  });
}

/** Many transactions share an epoch, so only the state identifies a retry. */
function checkV1(request: EndTxn["request"], current: TransactionMetadata, isChanging: boolean): Outcome {
  const { producerId, producerEpoch, committed: commits } = request;
  if (producerId !== current.producerId) return "INVALID_PRODUCER_ID_MAPPING";
  if (producerEpoch !== current.producerEpoch) return "PRODUCER_FENCED";
  if (isChanging) return "CONCURRENT_TRANSACTIONS";
  if (current.state === "Ongoing") return "end";
  if (current.state === "Empty" || commits !== isCommit(current)) return "INVALID_TXN_STATE";
  return "repeated";
}

/** Each transaction has its own epoch, so a request with the previous epoch is a retry. */
function checkV2(request: EndTxn["request"], current: TransactionMetadata, isChanging: boolean): Outcome {
  const { producerId, producerEpoch, committed: commits } = request;
  // Check this first: the producer gets its next id and epoch before the markers are written, and may already use them.
  if (isChanging || isPrepared(current.state)) return "CONCURRENT_TRANSACTIONS";
  const isPreviousId =
    producerId === current.previousProducerId && isExhausted(producerEpoch) && current.producerEpoch === 0;
  if (producerId !== current.producerId && !isPreviousId) return "INVALID_PRODUCER_ID_MAPPING";
  const isRepeated = isPreviousId || producerEpoch + 1 === current.producerEpoch;
  const isCurrentEpoch = producerEpoch === current.producerEpoch;
  if (current.state === "Ongoing") return isCurrentEpoch ? "end" : "PRODUCER_FENCED";
  if (isRepeated && current.state !== "Empty") return commits === isCommit(current) ? "repeated" : "INVALID_TXN_STATE";
  if (!isCurrentEpoch) return "PRODUCER_FENCED";
  // An abort without a transaction is valid, because the producer may not know whether any write succeeded.
  return commits ? "INVALID_TXN_STATE" : "end";
}

function isCommit({ state }: TransactionMetadata): boolean {
  return state === "PrepareCommit" || state === "CompleteCommit";
}

/** In transactions v2, the response has the producer id and epoch for the next transaction. */
function respond(draft: Draft, { token, apiVersion }: EndTxn, next: TransactionMetadata): void {
  const { producerId, producerEpoch } = next;
  draft.respond(token, newEndTxnResponse(apiVersion >= FIRST_V2 ? { producerId, producerEpoch } : {}));
}

function reject(draft: Draft, { token, apiVersion }: EndTxn, error: ErrorName): void {
  const clientError =
    error === "PRODUCER_FENCED" && apiVersion < 2 ? "INVALID_PRODUCER_EPOCH" : coordinatorErrorOf(error);
  draft.respond(token, newEndTxnResponse({ errorCode: errorCode(clientError), producerId: NONE, producerEpoch: NONE }));
}
