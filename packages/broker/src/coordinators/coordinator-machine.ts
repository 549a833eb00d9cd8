/**
 * The interface between a coordinator's state machine and its host, and the description of its topic (Kafka's
 * CoordinatorShard). Groups and transactions each implement it. The state machine expresses decisions as records, which
 * the host appends in order and reports as committed. An instance lives for one leader epoch and is never rolled back:
 * after a failed append, a new instance replays the log.
 */
import type { ErrorName, Offset } from "@vitrine/core";
import type { CommandResponse, DecisionContext, Token } from "@vitrine/coordinators/transaction";

export type { DecisionContext, Token };

export interface BaseDecision<Entry> {
  /** To be appended at `nextOffset`, in this order. */
  readonly records: readonly Entry[];
  readonly responses: readonly CommandResponse[];
}

export interface CoordinatorMachine<Entry, Decision extends BaseDecision<Entry>> {
  /** Applies an entry during loading. Entries are passed in log order. */
  replay(entry: Entry): void;
  /** Called once loading has finished, before any command. */
  start(context: DecisionContext): Decision;
  /** Reports that all records below the high watermark are committed. */
  advance(highWatermark: Offset, context: DecisionContext): Decision;
  tick(context: DecisionContext): Decision;
  /** The monotonic time at which `tick` is due; null if no timer is set. */
  nextDeadlineMs(): number | null;
  /** Fails all pending requests with the error. The instance is not used afterwards. */
  stop(error: ErrorName, context: DecisionContext): Decision;
  /** The number of entries that `records` yields. */
  readonly liveRecordCount: number;
  /** The entries that recreate the current state. */
  records(): Iterable<Entry>;
  /**
   * The current entry for this entry's key: null if it was deleted, and "unsettled" if an open transaction may change
   * it. Omitted by coordinators without transactional records.
   */
  newest?(entry: Entry): Entry | null | "unsettled";
}

/** The producer whose transaction an entry belongs to. */
export interface TransactionProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The commit or abort marker that is written to every partition of a transaction. */
export interface TransactionMarker extends TransactionProducer {
  readonly coordinatorEpoch: number;
  readonly commits: boolean;
  /** The finalized level of `transaction.version` when the transaction was decided. */
  readonly transactionVersion: number;
}

/** An entry in its log format. */
export type EncodedEntry =
  | {
      readonly kind: "record";
      readonly key: Uint8Array;
      readonly value: Uint8Array | null;
      /** null for a record outside a transaction. */
      readonly producer: TransactionProducer | null;
    }
  | { readonly kind: "marker"; readonly marker: TransactionMarker };

/** The topic, state machine and record format of one kind of coordinator. */
export interface CoordinatorKind<
  Entry,
  Decision extends BaseDecision<Entry>,
  Machine extends CoordinatorMachine<Entry, Decision>,
> {
  readonly topicName: string;
  /** A plural noun for log messages, such as "groups". */
  readonly label: string;
  newMachine(): Machine;
  write(entry: Entry): EncodedEntry;
  /** Returns null for an unknown record type, which is skipped. */
  read(key: Uint8Array, value: Uint8Array | null, producer: TransactionProducer | null): Entry | null;
  /** Returns null if this coordinator ignores markers. */
  readMarker(marker: Omit<TransactionMarker, "transactionVersion">): Entry | null;
}
