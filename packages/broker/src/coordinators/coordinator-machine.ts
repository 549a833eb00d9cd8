/**
 * The interface between a coordinator's state machine and its host, and the description of its topic (Kafka's
 * CoordinatorShard). Groups and transactions each implement it. The state machine expresses decisions as records, which
 * take effect in memory at once, are appended in order, and become visible to others once committed. An instance lives
 * for one leader epoch and is never rolled back: after a failed append, a new instance replays the log.
 */
import type { ErrorName, Offset } from "@vitrine/core";
import type { At } from "@vitrine/transaction-coordinator";

export type { At };

/** Names a request until it is answered. */
export type Token = number;

export interface Decided<Entry> {
  /** To be appended at `nextOffset`, in this order. */
  readonly records: readonly Entry[];
  readonly answers: readonly { readonly token: Token; readonly body: unknown }[];
}

export interface CoordinatorMachine<Entry, Decision extends Decided<Entry>> {
  /** A committed entry of the partition, in order. */
  replay(entry: Entry): void;
  /** The partition is replayed: from now on it decides. */
  start(at: At): Decision;
  /** What lies below the high watermark is committed. */
  advance(highWatermark: Offset, at: At): Decision;
  tick(at: At): Decision;
  /** When `tick` is due, monotonic milliseconds; null = not at all, as things stand. */
  nextDeadlineMs(): number | null;
  /** The partition is led elsewhere: everything parked is answered with the error. */
  stop(error: ErrorName, at: At): Decision;
  /** How many entries it would take to say anew all that is true. */
  readonly liveRecordCount: number;
  /** Those entries. */
  records(): Iterable<Entry>;
  /** What the key of such an entry says now; null: nothing. "unsettled": an open transaction may change it. Absent: nothing here is transactional. */
  newest?(entry: Entry): Entry | null | "unsettled";
}

/** Whose transaction an entry belongs to. */
export interface TransactionProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The end of a producer's transaction, as it stands in every partition of it. */
export interface TransactionMarker extends TransactionProducer {
  readonly coordinatorEpoch: number;
  readonly commits: boolean;
  /** Finalized level of `transaction.version` when it was decided. */
  readonly transactionVersion: number;
}

/** An entry as it stands in the log. */
export type Written =
  | {
      readonly kind: "record";
      readonly key: Uint8Array;
      readonly value: Uint8Array | null;
      /** null: true as soon as it is committed. */
      readonly producer: TransactionProducer | null;
    }
  | { readonly kind: "marker"; readonly marker: TransactionMarker };

/** One kind of coordinator: where it writes, and how. */
export interface CoordinatorKind<
  Entry,
  Decision extends Decided<Entry>,
  Machine extends CoordinatorMachine<Entry, Decision>,
> {
  readonly topicName: string;
  /** What it coordinates, for sentences: "groups". */
  readonly tenants: string;
  newMachine(): Machine;
  write(entry: Entry): Written;
  /** null: of a type that this program does not know, to be passed over. */
  read(key: Uint8Array, value: Uint8Array | null, producer: TransactionProducer | null): Entry | null;
  /** null: markers mean nothing to it. */
  readMarker(marker: Omit<TransactionMarker, "transactionVersion">): Entry | null;
}
