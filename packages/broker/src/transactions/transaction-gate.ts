/**
 * Before a producer's first transactional batch is appended to a partition, this gate has the transaction coordinator
 * verify that the partition is in the transaction (KIP-890 part 1), or add it (part 2, for transactions v2 clients).
 * This prevents writes that no marker would ever end.
 *
 * That producer's later batches queue behind the check; other producers do not wait. The result is valid for the leader
 * epoch in which it was requested, and until the producer's next marker (KAFKA-14884).
 */
import { errorFromCode, type ErrorName, type NodeId } from "@vitrine/core";
import {
  ApiKey,
  newAddPartitionsToTxnRequest,
  type AddPartitionsToTxnRequestAddPartitionsToTxnTransaction as RequestTransaction,
  type AddPartitionsToTxnResponse,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { TransactionMarker } from "../coordinators/coordinator-machine.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { FirstSequences, producerKey, type ProducerIdAndEpoch } from "./first-sequences.ts";

export interface TransactionWriter {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

type EndOfTransaction = Pick<TransactionMarker, "producerId" | "producerEpoch" | "transactionVersion">;

/** `error` is null if the partition is in the transaction. */
type OnResult = (error: ErrorName | null) => void;

interface Verification {
  readonly writer: TransactionWriter;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** "verify": the client is responsible for adding the partition. */
  readonly mode: "verify" | "add";
  /** The callbacks that wait for the result, in order; null once the verification has succeeded. */
  waiting: OnResult[] | null;
  /** A marker has since been written, so the result refers to a transaction that has ended. */
  hasTransactionEnded: boolean;
  /** The deadline for retries after CONCURRENT_TRANSACTIONS. */
  readonly giveUpAtMs: number;
  backoffMs: number;
}

/** The initial backoff after CONCURRENT_TRANSACTIONS. Completing a transaction takes a few milliseconds. */
const INITIAL_BACKOFF_MS = 2;

export class TransactionGate implements BrokerPart {
  readonly firstSequences = new FirstSequences();
  readonly #runtime: Runtime;
  readonly #calls: BrokerCalls;
  readonly #coordinatorOf: (transactionalId: string) => NodeId | null;
  /**
   * Keyed by partition, producer id and epoch, because a fenced producer may still send. Bounded by the waiting batches
   * (B67) and the verified transactions that have not written yet.
   */
  readonly #verifications = new Map<string, Verification>();
  /** The verifications to send in the next turn, by coordinator. */
  readonly #queues = new Map<NodeId, Verification[]>();
  readonly #retryTimes = new Map<Verification, number>();
  #isFlushing = false;

  constructor(runtime: Runtime, calls: BrokerCalls, coordinatorOf: (transactionalId: string) => NodeId | null) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#coordinatorOf = coordinatorOf;
  }

  /**
   * Verifies that the partition is in the transaction, or adds it. The callback is called once, in this turn or a later
   * one, and in call order for each producer and partition.
   */
  verify(partition: Partition, writer: TransactionWriter, mode: "verify" | "add", onResult: OnResult): void {
    const key = producerKey(partition, writer);
    const known = this.#verifications.get(key);
    const isKnown = known?.leaderEpoch === partition.leaderEpoch && !known.hasTransactionEnded;
    if (isKnown && known.waiting) {
      known.waiting.push(onResult);
      return;
    }
    if (isKnown || isOpen(partition, writer)) {
      onResult(null);
      return;
    }
    const { nowMs, settings } = this.#runtime;
    const verification: Verification = {
      writer,
      partition,
      leaderEpoch: partition.leaderEpoch,
      mode,
      waiting: [onResult],
      hasTransactionEnded: false,
      giveUpAtMs: nowMs + settings.addPartitionsRetryMaxMs,
      backoffMs: INITIAL_BACKOFF_MS,
    };
    this.#verifications.set(key, verification);
    this.#enqueue(verification);
  }

  /** Whether a transactional batch may be appended now. */
  admits(partition: Partition, producer: ProducerIdAndEpoch): boolean {
    if (isOpen(partition, producer)) return true;
    const verification = this.#verifications.get(producerKey(partition, producer));
    return (
      verification?.waiting === null &&
      !verification.hasTransactionEnded &&
      verification.leaderEpoch === partition.leaderEpoch
    );
  }

  /** Called after a transactional append. From then on, the log's producer state tracks the transaction. */
  begun(partition: Partition, producer: ProducerIdAndEpoch): void {
    const key = producerKey(partition, producer);
    this.firstSequences.forget(key);
    if (this.#verifications.get(key)?.waiting === null) this.#verifications.delete(key);
  }

  /**
   * Called after a marker is appended. A marker has its transaction's epoch, or the next one if the producer was
   * fenced. In transactions v2 it always has the next one, which the next transaction uses and may already be
   * verifying.
   */
  ended(partition: Partition, { producerId, producerEpoch, transactionVersion }: EndOfTransaction): void {
    this.#end(producerKey(partition, { producerId, producerEpoch: producerEpoch - 1 }));
    if (transactionVersion < 2) this.#end(producerKey(partition, { producerId, producerEpoch }));
  }

  #end(key: string): void {
    this.firstSequences.forget(key);
    const verification = this.#verifications.get(key);
    if (!verification) return;
    verification.hasTransactionEnded = true;
    if (verification.waiting === null) this.#verifications.delete(key);
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    for (const [verification, atMs] of this.#retryTimes)
      if (atMs <= nowMs) {
        this.#retryTimes.delete(verification);
        this.#enqueue(verification);
      }
  }

  nextDeadlineMs(): number {
    let earliestMs = Infinity;
    for (const atMs of this.#retryTimes.values()) earliestMs = Math.min(earliestMs, atMs);
    return earliestMs;
  }

  /** Drops the results of earlier leader epochs. */
  applyDelta(): void {
    this.firstSequences.applyDelta();
    for (const [key, { partition, leaderEpoch, waiting }] of this.#verifications)
      if (waiting === null && partition.leaderEpoch !== leaderEpoch) this.#verifications.delete(key);
  }

  #enqueue(verification: Verification): void {
    const coordinator = this.#coordinatorOf(verification.writer.transactionalId);
    if (coordinator === null) {
      this.#runtime.enqueue(() => this.#settle(verification, "COORDINATOR_NOT_AVAILABLE"));
      return;
    }
    const queue = this.#queues.get(coordinator);
    if (queue) queue.push(verification);
    else this.#queues.set(coordinator, [verification]);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#runtime.enqueue(() => {
      this.#isFlushing = false;
      for (const [to, verifications] of this.#queues) this.#send(to, verifications);
      this.#queues.clear();
    });
  }

  /**
   * Results are keyed by transactional id, so entries with the same id but another mode or epoch need another request.
   */
  #send(to: NodeId, verifications: readonly Verification[]): void {
    const rest: Verification[] = [];
    const byTransaction = new Map<string, Verification[]>();
    for (const verification of verifications) {
      const { transactionalId, producerEpoch } = verification.writer;
      const group = byTransaction.get(transactionalId);
      if (!group) byTransaction.set(transactionalId, [verification]);
      else if (group[0]!.mode === verification.mode && group[0]!.writer.producerEpoch === producerEpoch)
        group.push(verification);
      else rest.push(verification);
    }
    const body = newAddPartitionsToTxnRequest({ transactions: Array.from(byTransaction.values(), transactionOf) });
    const request = { apiKey: ApiKey.AddPartitionsToTxn, body };
    this.#calls.call<AddPartitionsToTxnResponse>(to, "transactions", request, (response) =>
      this.#onResponse(byTransaction, response),
    );
    if (rest.length > 0) this.#send(to, rest);
  }

  #onResponse(
    byTransaction: ReadonlyMap<string, readonly Verification[]>,
    response: AddPartitionsToTxnResponse | null,
  ): void {
    const codes = new Map<string, number>();
    for (const { transactionalId, topicResults } of response?.resultsByTransaction ?? [])
      for (const { name, resultsByPartition } of topicResults)
        for (const { partitionIndex, partitionErrorCode } of resultsByPartition)
          codes.set(`${name} ${partitionIndex} ${transactionalId}`, partitionErrorCode);
    const overall = response && response.errorCode !== 0 ? errorFromCode(response.errorCode).name : "NETWORK_EXCEPTION";
    for (const [transactionalId, verifications] of byTransaction)
      for (const verification of verifications) {
        const { topicName, index } = verification.partition;
        const code = codes.get(`${topicName} ${index} ${transactionalId}`);
        this.#onResult(verification, code === undefined ? overall : errorFromCode(code).name);
      }
  }

  #onResult(verification: Verification, error: ErrorName): void {
    const { nowMs } = this.#runtime;
    const mayRepeat =
      verification.mode === "add" && !verification.hasTransactionEnded && nowMs < verification.giveUpAtMs;
    if (error !== "CONCURRENT_TRANSACTIONS" || !mayRepeat) return this.#settle(verification, error);
    this.#retryTimes.set(verification, nowMs + verification.backoffMs);
    verification.backoffMs = Math.min(2 * verification.backoffMs, this.#runtime.settings.addPartitionsRetryMs);
  }

  #settle(verification: Verification, result: ErrorName): void {
    const { partition, writer } = verification;
    const error = result === "NONE" ? staleResultError(verification) : result;
    const waiting = verification.waiting ?? [];
    verification.waiting = null;
    const key = producerKey(partition, writer);
    if (error !== "NONE" && this.#verifications.get(key) === verification) this.#verifications.delete(key);
    for (const onResult of waiting) onResult(error === "NONE" ? null : error);
  }
}

/** Returns an error if a successful verification is no longer valid, otherwise NONE. */
function staleResultError({ partition, leaderEpoch, hasTransactionEnded }: Verification): ErrorName {
  // The verified transaction has ended.
  if (hasTransactionEnded) return "INVALID_TXN_STATE";
  // After a leader change the transaction is still valid, so the client gets a retriable error.
  return partition.isLeader && partition.leaderEpoch === leaderEpoch ? "NONE" : "NOT_LEADER_OR_FOLLOWER";
}

/** Whether the producer has a transaction open in the partition's log. */
function isOpen({ log }: Partition, { producerId, producerEpoch }: ProducerIdAndEpoch): boolean {
  const entry = log.producers.get(producerId);
  return entry !== null && entry.transactionFirstOffset !== null && entry.producerEpoch === producerEpoch;
}

function transactionOf(verifications: readonly Verification[]): RequestTransaction {
  const { writer, mode } = verifications[0]!;
  const topics = new Map<string, number[]>();
  for (const { partition } of verifications) {
    const indexes = topics.get(partition.topicName);
    if (indexes) indexes.push(partition.index);
    else topics.set(partition.topicName, [partition.index]);
  }
  return {
    ...writer,
    verifyOnly: mode === "verify",
    topics: Array.from(topics, ([name, partitions]) => ({ name, partitions })),
  };
}
