/** The immutable metadata of one transactional id, and all its transitions. */
import { invariant } from "@vitrine/core";
import { NO_PARTITIONS, withPartitions, type PartitionSet } from "./partition-set.ts";
import { isValidTransition, type TransactionState } from "./transaction-state.ts";

/** Kafka's "no producer id" and "no producer epoch". */
export const NONE = -1;
/** The highest epoch. It is never given to a client, so that it can fence the highest epoch that a client has. */
const EPOCH_MAX = 32_767;
/** From this epoch on, an epoch bump requires a new producer id. */
const EPOCH_EXHAUSTED = EPOCH_MAX - 1;
/** The first level of transaction.version at which every transaction ends with a new epoch (KIP-890). */
const EPOCH_PER_TRANSACTION = 2;

export interface TransactionMetadata {
  readonly state: TransactionState;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The producer id before the last transition. It identifies a retry after the epochs were exhausted. */
  readonly previousProducerId: number;
  /** The producer id for the next transaction if this one exhausts the epochs; otherwise -1. */
  readonly nextProducerId: number;
  /** The current producer's previous epoch, or -1 if it had none. It is not persisted. */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly partitions: PartitionSet;
  /** Wall clock; -1 before the first transaction. */
  readonly startedMs: number;
  /** Wall clock. */
  readonly updatedMs: number;
  /** The `transaction.version` level whose protocol the transaction follows. */
  readonly transactionVersion: number;
}

export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= EPOCH_EXHAUSTED;
}

function bumpsEpochs(transactionVersion: number): boolean {
  return transactionVersion >= EPOCH_PER_TRANSACTION;
}

/** The metadata of a new transactional id. */
export function created(producerId: number, timeoutMs: number, wallMs: number): TransactionMetadata {
  return {
    state: "Empty",
    producerId,
    producerEpoch: 0,
    previousProducerId: producerId,
    nextProducerId: NONE,
    lastProducerEpoch: NONE,
    timeoutMs,
    partitions: NO_PARTITIONS,
    startedMs: NONE,
    updatedMs: wallMs,
    transactionVersion: 0,
  };
}

/** The transition of InitProducerId. */
export function initialized(
  from: TransactionMetadata,
  producer: Pick<TransactionMetadata, "producerId" | "producerEpoch" | "lastProducerEpoch">,
  timeoutMs: number,
  wallMs: number,
): TransactionMetadata {
  return changed(from, wallMs, {
    ...producer,
    state: "Empty",
    timeoutMs,
    partitions: NO_PARTITIONS,
    startedMs: NONE,
  });
}

export function withAdded(
  from: TransactionMetadata,
  partitions: PartitionSet,
  transactionVersion: number,
  wallMs: number,
): TransactionMetadata {
  return changed(from, wallMs, {
    state: "Ongoing",
    partitions: withPartitions(from.partitions, partitions),
    startedMs: from.state === "Ongoing" ? from.startedMs : wallMs,
    transactionVersion,
  });
}

/** The outcome of a transaction. */
export interface End {
  readonly commits: boolean;
  readonly transactionVersion: number;
  /** -1 if the producer id does not change. */
  readonly nextProducerId: number;
}

/** Returns null if the epoch bump requires a new producer id, and none is given. */
export function endOf(
  { producerEpoch }: TransactionMetadata,
  end: Omit<End, "nextProducerId">,
  newProducerId: number | null,
): End | null {
  const needsId = bumpsEpochs(end.transactionVersion) && isExhausted(producerEpoch);
  if (needsId && newProducerId === null) return null;
  return { ...end, nextProducerId: needsId ? newProducerId! : NONE };
}

/**
 * The transition to PrepareCommit or PrepareAbort, which must be committed before any marker is written. Transactions
 * v2 bump the epoch.
 */
export function prepared(from: TransactionMetadata, end: End, wallMs: number): TransactionMetadata {
  const isNewEpoch = bumpsEpochs(end.transactionVersion);
  return changed(from, wallMs, {
    state: end.commits ? "PrepareCommit" : "PrepareAbort",
    producerEpoch: isNewEpoch ? nextEpoch(from) : from.producerEpoch,
    lastProducerEpoch: isNewEpoch ? from.producerEpoch : from.lastProducerEpoch,
    nextProducerId: end.nextProducerId,
    // Transactions v2 allow an abort without an ongoing transaction.
    startedMs: from.state === "Ongoing" ? from.startedMs : wallMs,
    transactionVersion: end.transactionVersion,
  });
}

/** An abort that the coordinator initiates. It bumps the epoch in every version, to fence the producer (KAFKA-6119). */
export function fenced(from: TransactionMetadata, end: End, wallMs: number): TransactionMetadata {
  const to = prepared(from, end, wallMs);
  return bumpsEpochs(end.transactionVersion) ? to : { ...to, producerEpoch: nextEpoch(from), lastProducerEpoch: NONE };
}

/** The transition after all markers are written. */
export function completed(from: TransactionMetadata, wallMs: number): TransactionMetadata {
  const hasNewId = bumpsEpochs(from.transactionVersion) && from.nextProducerId !== NONE;
  return changed(from, wallMs, {
    state: from.state === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
    producerId: hasNewId ? from.nextProducerId : from.producerId,
    producerEpoch: hasNewId ? 0 : from.producerEpoch,
    nextProducerId: NONE,
    partitions: NO_PARTITIONS,
  });
}

function nextEpoch({ producerEpoch }: TransactionMetadata): number {
  return Math.min(producerEpoch + 1, EPOCH_MAX);
}

function changed(
  from: TransactionMetadata,
  wallMs: number,
  to: Partial<TransactionMetadata> & Pick<TransactionMetadata, "state">,
): TransactionMetadata {
  invariant(
    isValidTransition(from.state, to.state),
    `a transaction cannot transition from ${from.state} to ${to.state}`,
  );
  return { ...from, previousProducerId: from.producerId, updatedMs: wallMs, ...to };
}
