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
/** `repeated`: the same request took effect before, and its answer was lost. */
type Verdict = "end" | "repeated" | ErrorName;

/** From this version on each transaction ends with a new epoch, which the answer tells (KIP-890). */
const FIRST_V2 = 5;

export function endTxn(draft: Draft, command: EndTxn, newProducerId: number | null = null): void {
  const { request, apiVersion, token } = command;
  const { transactionalId } = request;
  if (transactionalId === "") return refuse(draft, command, "INVALID_REQUEST");
  const entry = draft.shard.entries.get(transactionalId);
  const known = entry?.committed;
  if (!entry || !known) return refuse(draft, command, "INVALID_PRODUCER_ID_MAPPING");
  const isV2 = apiVersion >= FIRST_V2;
  // Partitions that wait to be added came first. Judged before them, an abort would meet the last
  // transaction's commit, and INVALID_TXN_STATE is fatal to its client.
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

/** Each epoch sees any number of transactions, so the state alone tells a repeated request. */
function judgeV1(request: EndTxn["request"], known: TransactionMetadata, isChanging: boolean): Verdict {
  const { producerId, producerEpoch, committed: commits } = request;
  if (producerId !== known.producerId) return "INVALID_PRODUCER_ID_MAPPING";
  if (producerEpoch !== known.producerEpoch) return "PRODUCER_FENCED";
  if (isChanging) return "CONCURRENT_TRANSACTIONS";
  if (known.state === "Ongoing") return "end";
  if (known.state === "Empty" || commits !== isCommit(known)) return "INVALID_TXN_STATE";
  return isPrepared(known.state) ? "CONCURRENT_TRANSACTIONS" : "repeated";
}

/** Each transaction has an epoch of its own: the last one repeats a request, the present one is of the next transaction. */
function judgeV2(request: EndTxn["request"], known: TransactionMetadata, isChanging: boolean): Verdict {
  const { producerId, producerEpoch, committed: commits } = request;
  // First, because the producer may have the id and the epoch of its next transaction already: they were in the answer, the markers come after it.
  if (isChanging || isPrepared(known.state)) return "CONCURRENT_TRANSACTIONS";
  const isOfLastId = producerId === known.previousProducerId && isExhausted(producerEpoch) && known.producerEpoch === 0;
  if (producerId !== known.producerId && !isOfLastId) return "INVALID_PRODUCER_ID_MAPPING";
  const isRepeated = isOfLastId || producerEpoch + 1 === known.producerEpoch;
  const isPresent = producerEpoch === known.producerEpoch;
  if (known.state === "Ongoing") return isPresent ? "end" : "PRODUCER_FENCED";
  if (isRepeated && known.state !== "Empty") return commits === isCommit(known) ? "repeated" : "INVALID_TXN_STATE";
  if (!isPresent) return "PRODUCER_FENCED";
  // A producer that does not know whether anything reached a partition aborts to be sure.
  return commits ? "INVALID_TXN_STATE" : "end";
}

function isCommit({ state }: TransactionMetadata): boolean {
  return state === "PrepareCommit" || state === "CompleteCommit";
}

/** With transactions v2 the producer goes on under this id and epoch. */
function answer(draft: Draft, { token, apiVersion }: EndTxn, next: TransactionMetadata): void {
  const { producerId, producerEpoch } = next;
  draft.answer(token, newEndTxnResponse(apiVersion >= FIRST_V2 ? { producerId, producerEpoch } : {}));
}

function refuse(draft: Draft, { token, apiVersion }: EndTxn, error: ErrorName): void {
  const told = error === "PRODUCER_FENCED" && apiVersion < 2 ? "INVALID_PRODUCER_EPOCH" : coordinatorErrorOf(error);
  draft.answer(token, newEndTxnResponse({ errorCode: errorCode(told), producerId: NONE, producerEpoch: NONE }));
}
