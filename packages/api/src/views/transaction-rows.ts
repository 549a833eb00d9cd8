/** Rows and `info` of the `transactions` view: open transactions, and the partitions where they block consumers. */
import { columns } from "./columns.ts";

/** A row of `transactions`: a transactional id with a transaction that is open, or being ended. Its key is the id. */
export interface TransactionFields {
  readonly id: string;
  /** One of OPEN_TRANSACTION_STATES. */
  readonly state: string;
  /** The wall-clock start time, or null if unknown. */
  readonly since: number | null;
  /** transaction.timeout.ms, after which the coordinator aborts the transaction. */
  readonly timeout_ms: number | null;
  readonly producer_id: number;
  readonly producer_epoch: number | null;
  /** The coordinator's broker id, or -1 if it is unreachable and the row shows the last known state. */
  readonly coordinator: number;
  /** At most TRANSACTION_PARTITIONS_SHOWN partitions (`orders/3`). The next two arrays are parallel to this one. */
  readonly partitions: readonly string[];
  /** The transaction's first offset in each partition, or -1 if there is none or it is unknown. */
  readonly first_offsets: readonly number[];
  /** The number of offsets from there to the high watermark, hidden from read_committed consumers. -1 if unknown. */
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

/** A partition whose last stable offset is below its high watermark, which blocks read_committed consumers. */
export interface HeldPartition {
  readonly topic: string;
  readonly p: number;
  readonly lso: number;
  readonly hw: number;
}

/** `info` of `transactions`. Null until the coordinators have been polled once. */
export interface TransactionsViewInfo {
  /** Open transactions that are not in the rows. */
  readonly omitted: number;
  /** Brokers that did not respond. Their transactions show the last known state, and new ones are missing. */
  readonly unavailable: readonly number[];
  /** At most HELD_PARTITIONS_SHOWN, largest backlog first. */
  readonly held: readonly HeldPartition[];
  readonly held_omitted: number;
}

export const TRANSACTIONS_SHOWN = 500;
export const TRANSACTION_PARTITIONS_SHOWN = 100;
export const HELD_PARTITIONS_SHOWN = 100;
