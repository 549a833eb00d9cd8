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
type Verdict = "end" | "repeated" | ErrorName;

/** The first version of transactions v2, in which every EndTxn bumps the epoch and returns it (KIP-890). */
const FIRST_V2 = 5;

export function endTxn(draft: Draft, command: EndTxn, newProducerId: number | null = null): void {
  const { request, apiVersion, token } = command;
  const { transactionalId } = request;
  if (transactionalId === "") return refuse(draft, command, "INVALID_REQUEST");
  const entry = draft.shard.entries.get(transactionalId);
  const known = entry?.committed;
  if (!entry || !known) return refuse(draft, command, "INVALID_PRODUCER_ID_MAPPING");
  const isV2 = apiVersion >= FIRST_V2;
  // Waiting additions must be handled first. Otherwise an abort would conflict with the previous transaction's commit
  // and get INVALID_TXN_STATE, which is fatal to the client.
  const isChanging = entry.pending !== null || draft.shard.additions.has(entry);
  const verdict = (isV2 ? judgeV2 : judgeV1)(request, known, isChanging);
  if (verdict === "repeated") return answer(draft, command, known);
  if (verdict !== "end") return refuse(draft, command, verdict);
  const end = endOf(known, { commits: request.committed, transactionVersion: isV2 ? 2 : 0 }, newProducerId);
  if (!end)
    return draft.wantProducerId(
      token,
      (later, producerId) =>
        producerId === null
          ? refuse(later, command, "COORDINATOR_LOAD_IN_PROGRESS")
          : endTxn(later, command, producerId),
      (later, error) => refuse(later, command, error ?? "NOT_COORDINATOR"),
    );
  const to = prepared(known, end, draft.at.wallMs);
  draft.change(entry, to, request.committed ? "committed" : "aborted by its producer", (later, failed) => {
    if (failed) refuse(later, command, failed);
    else answer(later, command, completed(to, later.at.wallMs));
  });
}

/** Many transactions share an epoch, so only the state identifies a retry. */
function judgeV1(request: EndTxn["request"], known: TransactionMetadata, isChanging: boolean): Verdict {
  const { producerId, producerEpoch, committed: commits } = request;
  if (producerId !== known.producerId) return "INVALID_PRODUCER_ID_MAPPING";
  if (producerEpoch !== known.producerEpoch) return "PRODUCER_FENCED";
  if (isChanging) return "CONCURRENT_TRANSACTIONS";
  if (known.state === "Ongoing") return "end";
  if (known.state === "Empty" || commits !== isCommit(known)) return "INVALID_TXN_STATE";
  return isPrepared(known.state) ? "CONCURRENT_TRANSACTIONS" : "repeated";
}

/** Each transaction has its own epoch, so a request with the previous epoch is a retry. */
function judgeV2(request: EndTxn["request"], known: TransactionMetadata, isChanging: boolean): Verdict {
  const { producerId, producerEpoch, committed: commits } = request;
  // Check this first: the producer gets its next id and epoch before the markers are written, and may already use them.
  if (isChanging || isPrepared(known.state)) return "CONCURRENT_TRANSACTIONS";
  const isOfLastId = producerId === known.previousProducerId && isExhausted(producerEpoch) && known.producerEpoch === 0;
  if (producerId !== known.producerId && !isOfLastId) return "INVALID_PRODUCER_ID_MAPPING";
  const isRepeated = isOfLastId || producerEpoch + 1 === known.producerEpoch;
  const isPresent = producerEpoch === known.producerEpoch;
  if (known.state === "Ongoing") return isPresent ? "end" : "PRODUCER_FENCED";
  if (isRepeated && known.state !== "Empty") return commits === isCommit(known) ? "repeated" : "INVALID_TXN_STATE";
  if (!isPresent) return "PRODUCER_FENCED";
  // An abort without a transaction is valid, because the producer may not know whether any write succeeded.
  return commits ? "INVALID_TXN_STATE" : "end";
}

function isCommit({ state }: TransactionMetadata): boolean {
  return state === "PrepareCommit" || state === "CompleteCommit";
}

/** In transactions v2, the response has the producer id and epoch for the next transaction. */
function answer(draft: Draft, { token, apiVersion }: EndTxn, next: TransactionMetadata): void {
  const { producerId, producerEpoch } = next;
  draft.answer(token, newEndTxnResponse(apiVersion >= FIRST_V2 ? { producerId, producerEpoch } : {}));
}

function refuse(draft: Draft, { token, apiVersion }: EndTxn, error: ErrorName): void {
  const told = error === "PRODUCER_FENCED" && apiVersion < 2 ? "INVALID_PRODUCER_EPOCH" : coordinatorErrorOf(error);
  draft.answer(token, newEndTxnResponse({ errorCode: errorCode(told), producerId: NONE, producerEpoch: NONE }));
}
