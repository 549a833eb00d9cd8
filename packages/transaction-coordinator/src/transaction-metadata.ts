/** The immutable metadata of one transactional id, and all its transitions. */
import { invariant } from "@vitrine/core";
import { NO_PARTITIONS, withPartitions, type PartitionSet } from "./partition-set.ts";
import { mayFollow, type TransactionState } from "./transaction-state.ts";

/** Kafka's "no producer id" and "no producer epoch". */
export const NONE = -1;
/** The largest number an epoch can be. Clients never see it: it is kept for fencing the last one that they may have. */
const EPOCH_MAX = 32_767;
/** From this epoch on the next one needs a new producer id. */
const EPOCH_EXHAUSTED = EPOCH_MAX - 1;
/** The first level of transaction.version at which every transaction ends with a new epoch (KIP-890). */
const EPOCH_PER_TRANSACTION = 2;

export interface TransactionMetadata {
  readonly state: TransactionState;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** What the producer id was before the last change of state: tells a repeated request from a foreign one when epochs were exhausted. */
  readonly previousProducerId: number;
  /** The id from the next transaction on, when this one exhausts the epochs; else -1. */
  readonly nextProducerId: number;
  /** The epoch that the producer had before its present one; -1 = somebody else had it. Not in the log, so gone with the coordinator. */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly partitions: PartitionSet;
  /** Wall clock; -1 = no transaction yet. */
  readonly startedMs: number;
  /** Wall clock. */
  readonly updatedMs: number;
  /** The level of transaction.version by which the transaction is carried out. */
  readonly transactionVersion: number;
}

/** Whether the next epoch would be one that clients must not have. */
export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= EPOCH_EXHAUSTED;
}

function bumpsEpochs(transactionVersion: number): boolean {
  return transactionVersion >= EPOCH_PER_TRANSACTION;
}

/** A transactional id that nobody knew. */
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

/** A producer begins, or begins again: with this epoch, under this id. */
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

/** How a transaction comes to its end. */
export interface End {
  readonly commits: boolean;
  readonly transactionVersion: number;
  /** -1: the producer keeps its id. */
  readonly nextProducerId: number;
}

/** null: the epochs are exhausted and the end takes one, so it needs a new producer id. */
export function endOf(
  { producerEpoch }: TransactionMetadata,
  end: Omit<End, "nextProducerId">,
  newProducerId: number | null,
): End | null {
  const needsId = bumpsEpochs(end.transactionVersion) && isExhausted(producerEpoch);
  if (needsId && newProducerId === null) return null;
  return { ...end, nextProducerId: needsId ? newProducerId! : NONE };
}

/** The decision, to be committed before any partition gets its marker. With transactions v2 the epoch of the markers is new. */
export function prepared(from: TransactionMetadata, end: End, wallMs: number): TransactionMetadata {
  const isNewEpoch = bumpsEpochs(end.transactionVersion);
  return changed(from, wallMs, {
    state: end.commits ? "PrepareCommit" : "PrepareAbort",
    producerEpoch: isNewEpoch ? nextEpoch(from) : from.producerEpoch,
    lastProducerEpoch: isNewEpoch ? from.producerEpoch : from.lastProducerEpoch,
    nextProducerId: end.nextProducerId,
    // An abort where nothing was begun.
    startedMs: from.state === "Ongoing" ? from.startedMs : wallMs,
    transactionVersion: end.transactionVersion,
  });
}

/** An abort that the producer did not ask for: its epoch is over with it, in every version (KAFKA-6119). */
export function fenced(from: TransactionMetadata, end: End, wallMs: number): TransactionMetadata {
  const to = prepared(from, end, wallMs);
  return bumpsEpochs(end.transactionVersion) ? to : { ...to, producerEpoch: nextEpoch(from), lastProducerEpoch: NONE };
}

/** Every partition has its marker. */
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
  invariant(mayFollow(from.state, to.state), `a transaction cannot transition from ${from.state} to ${to.state}`);
  return { ...from, previousProducerId: from.producerId, updatedMs: wallMs, ...to };
}
