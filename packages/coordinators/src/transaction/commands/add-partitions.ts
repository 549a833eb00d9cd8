/**
 * Handles AddPartitionsToTxn and AddOffsetsToTxn, which register the partitions that need a marker. Clients send them
 * before writing (versions 0 to 3). With transactions v2, partition leaders add partitions on the client's behalf, or
 * only verify that they were added (KIP-890).
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newAddOffsetsToTxnResponse,
  type AddPartitionsToTxnResponseAddPartitionsToTxnResult as Result,
} from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import { hasPartition, listPartitions, partitionSet, withPartitions, type PartitionSet } from "../partition-set.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft, Entry, WaitingAddition } from "../shard.ts";
import { withAdded } from "../transaction-metadata.ts";
import { isPrepared } from "../transaction-state.ts";

/** The first version that brokers send, on behalf of transactions v2 clients. */
const FIRST_BROKER_VERSION = 4;
/**
 * How long a broker's request waits for the previous transaction to complete. It is below the broker's retry limit, so
 * that the broker notices a coordinator change.
 */
const BROKER_WAIT_MS = 50;
/**
 * Clients wait longer here, because a retry costs their own backoff: 20 ms for most, and 300 ms and an error log for
 * kafkajs.
 */
const CLIENT_WAIT_MS = 1_000;

interface Addition extends Pick<WaitingAddition, "producerId" | "producerEpoch" | "transactionVersion" | "partitions"> {
  readonly transactionalId: string;
  readonly deadlineMs: number;
}

export function addPartitions(draft: Draft, { token, transaction, apiVersion }: Command<"addPartitions">): void {
  const { transactionalId, producerId, producerEpoch, topics } = transaction;
  const partitions = partitionSet(
    topics.flatMap(({ name: topic, partitions: indexes }) => indexes.map((partition) => ({ topic, partition }))),
  );
  const respond = (later: Draft, errorOf: (topic: string, partition: number) => ErrorName) => {
    const topicResults = Array.from(partitions, ([name, indexes]) => ({
      name,
      resultsByPartition: Array.from(indexes, (partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorCode(errorOf(name, partitionIndex)),
      })),
    }));
    later.respond(token, { transactionalId, topicResults } satisfies Result);
  };
  if (transaction.verifyOnly) {
    const verified = verify(draft, { transactionalId, producerId, producerEpoch });
    return respond(draft, (topic, partition) => {
      if (typeof verified === "string") return verified;
      return hasPartition(verified, { topic, partition }) ? "NONE" : "TRANSACTION_ABORTABLE";
    });
  }
  const isBroker = apiVersion >= FIRST_BROKER_VERSION;
  const deadlineMs = draft.context.nowMs + (isBroker ? BROKER_WAIT_MS : CLIENT_WAIT_MS);
  const by = { transactionalId, producerId, producerEpoch, transactionVersion: isBroker ? 2 : 0 };
  add(draft, { ...by, partitions, deadlineMs }, (later, error) => {
    const clientError = errorFor(apiVersion, error);
    respond(later, () => clientError);
  });
}

export function addOffsets(draft: Draft, { token, request, apiVersion, partition }: Command<"addOffsets">): void {
  const { transactionalId, producerId, producerEpoch } = request;
  const partitions = partitionSet([partition]);
  const by = { transactionalId, producerId, producerEpoch, transactionVersion: 0 };
  const deadlineMs = draft.context.nowMs + CLIENT_WAIT_MS;
  add(draft, { ...by, partitions, deadlineMs }, (later, error) =>
    later.respond(token, newAddOffsetsToTxnResponse({ errorCode: errorCode(errorFor(apiVersion, error)) })),
  );
}

/**
 * Resumes the requests of transactional ids that are no longer busy. One producer's requests are merged into one
 * record.
 */
export function resumeAdditions(draft: Draft): void {
  const { additions } = draft.shard;
  for (const [entry, waiting] of additions) {
    if (isBusy(entry)) continue;
    additions.delete(entry);
    const { transactionalId } = entry;
    for (const [first, ...more] of Map.groupBy(waiting, keyOf).values()) {
      const all = [first!, ...more];
      const partitions = more.reduce((sum, { partitions: added }) => withPartitions(sum, added), first!.partitions);
      add(draft, { ...first!, transactionalId, partitions }, (later, error) => {
        for (const { reply } of all) reply(later, error);
      });
    }
  }
}

/** Fails the waiting requests whose deadline has passed. */
export function expireAdditions(draft: Draft): void {
  const { additions } = draft.shard;
  for (const [entry, waiting] of additions) {
    const left = waiting.filter(({ deadlineMs }) => deadlineMs > draft.context.nowMs);
    if (left.length === waiting.length) continue;
    if (left.length > 0) additions.set(entry, left);
    else additions.delete(entry);
    for (const { deadlineMs, reply } of waiting)
      if (deadlineMs <= draft.context.nowMs) reply(draft, "CONCURRENT_TRANSACTIONS");
  }
}

function keyOf({ producerId, producerEpoch, transactionVersion }: WaitingAddition): string {
  return `${producerId} ${producerEpoch} ${transactionVersion}`;
}

/** Whether the id has an uncommitted change, or a transaction whose markers are still being written. */
function isBusy({ pending, committed }: Entry): boolean {
  return pending !== null || (committed !== null && isPrepared(committed.state));
}

function add(draft: Draft, addition: Addition, reply: (draft: Draft, error: ErrorName) => void): void {
  const { transactionalId, producerId, producerEpoch, transactionVersion, partitions } = addition;
  if (transactionalId === "") return reply(draft, "INVALID_REQUEST");
  const entry = draft.shard.entries.get(transactionalId);
  const current = entry?.committed;
  // Check this first: EndTxn may have returned a producer id that becomes current only once all markers are written.
  if (entry && isBusy(entry)) {
    const { additions } = draft.shard;
    additions.set(entry, [...(additions.get(entry) ?? []), { ...addition, reply }]);
    return;
  }
  if (!entry || !current || current.producerId !== producerId) return reply(draft, "INVALID_PRODUCER_ID_MAPPING");
  if (current.producerEpoch !== producerEpoch) return reply(draft, "PRODUCER_FENCED");
  if (
    current.state === "Ongoing" &&
    [...listPartitions(partitions)].every((each) => hasPartition(current.partitions, each))
  )
    return reply(draft, "NONE");
  const to = withAdded(current, partitions, transactionVersion, draft.context.wallMs);
  draft.change(entry, to, "the first partition was added", (later, failed) => reply(later, failed ?? "NONE"));
}

/**
 * Returns the transaction's partitions, or an error. Pending changes are ignored, because the leader checks again when
 * it appends.
 */
function verify(
  draft: Draft,
  { transactionalId, producerId, producerEpoch }: Pick<Addition, "transactionalId" | "producerId" | "producerEpoch">,
): PartitionSet | ErrorName {
  if (transactionalId === "") return "INVALID_REQUEST";
  const current = draft.shard.entries.get(transactionalId)?.committed;
  if (!current || current.producerId !== producerId) return "INVALID_PRODUCER_ID_MAPPING";
  if (current.producerEpoch !== producerEpoch) return "PRODUCER_FENCED";
  return isPrepared(current.state) ? "CONCURRENT_TRANSACTIONS" : current.partitions;
}

function errorFor(apiVersion: number, error: ErrorName): ErrorName {
  return error === "PRODUCER_FENCED" && apiVersion < 2 ? "INVALID_PRODUCER_EPOCH" : coordinatorErrorOf(error);
}
