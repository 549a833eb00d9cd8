/** Rows and `info` of the `transactions` view: open transactions, and the partitions where they block consumers. */
import { columns } from "./columns.ts";

/** A row of `transactions`: a transactional id with a transaction that is open, or being ended. Its key is the id. */
export interface TransactionFields {
  readonly id: string;
  /** One of OPEN_TRANSACTION_STATES. */
  readonly state: string;
  /** Wall clock at which it was begun; null: not known (yet). */
  readonly since: number | null;
  /** transaction.timeout.ms: open for longer, its coordinator aborts it. */
  readonly timeout_ms: number | null;
  readonly producer_id: number;
  readonly producer_epoch: number | null;
  /** The broker that coordinates it; -1: none can be reached now, what is shown is the last known. */
  readonly coordinator: number;
  /** Partitions that take part (`orders/3`), at most TRANSACTION_PARTITIONS_SHOWN; the next two are in this order. */
  readonly partitions: readonly string[];
  /** Its first record in each; -1: it has written none, or the leader did not say. */
  readonly first_offsets: readonly number[];
  /** Offsets from there to the high watermark, which readers of committed records do not get before it ends; -1: not known. */
  readonly held_back: readonly number[];
  readonly partitions_count: number;
}

export const transactionColumns = columns<TransactionFields>()([
  "id",
  "state",
  "since",
  "timeout_ms",
  "producer_id",
  "producer_epoch",
  "coordinator",
  "partitions",
  "first_offsets",
  "held_back",
  "partitions_count",
]);

/** A partition whose last stable offset is behind its high watermark: readers of committed records wait at it. */
export interface HeldPartition {
  readonly topic: string;
  readonly p: number;
  readonly lso: number;
  readonly hw: number;
}

/** `info` of `transactions`; null until the coordinators were asked for the first time. */
export interface TransactionsViewInfo {
  /** Open transactions that are not in the rows. */
  readonly omitted: number;
  /** Brokers that did not answer: what they coordinate is shown as last known, and what is new there is missing. */
  readonly unavailable: readonly number[];
  /** The one that is held back most first, at most HELD_PARTITIONS_SHOWN. */
  readonly held: readonly HeldPartition[];
  readonly held_omitted: number;
}

export const TRANSACTIONS_SHOWN = 500;
export const TRANSACTION_PARTITIONS_SHOWN = 100;
export const HELD_PARTITIONS_SHOWN = 100;
