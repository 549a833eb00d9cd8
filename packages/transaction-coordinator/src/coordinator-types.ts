/** The types exchanged between a transaction coordinator and its driver. */
import type { ErrorName, Offset } from "@vitrine/core";
import type * as wire from "@vitrine/protocol/types";
import type { TransactionRecord } from "@vitrine/protocol/types";
import type { TopicPartition } from "./partition-set.ts";
import type { TransactionState } from "./transaction-state.ts";

/** Names a request until it is answered; the driver chooses positive numbers. Each is answered exactly once. */
export type Token = number;

/** The moment of a decision. */
export interface At {
  /** Monotonic milliseconds: deadlines. */
  readonly nowMs: number;
  /** Wall clock: what is written into records, and how long transactions are open. */
  readonly wallMs: number;
  /** A recent forward jump of the wall clock, which expiry ignores. Default 0. */
  readonly clockJumpMs?: number;
  /** Where the next record will stand in the partition. */
  readonly nextOffset: Offset;
  /** Why the partition takes no record at the moment; null = it does. */
  readonly writeError: ErrorName | null;
  /** Of the coordinator's partition; it is the coordinator epoch in markers. */
  readonly leaderEpoch: number;
}

export interface Answer {
  readonly token: Token;
  /** The response of the command's request, or the part of it this coordinator has to say. */
  readonly body: unknown;
}

/** What the driver is to do. */
export type TransactionEffect =
  /**
   * The transaction is decided: every partition gets a marker. The driver delivers them, repeats by itself what fails, and says
   * `markersWritten` for what is written and for partitions that do not exist any more. Also told anew by the next coordinator.
   */
  | {
      readonly type: "writeMarkers";
      /** Names this delivery; `markersWritten` says it again. */
      readonly deliveryId: number;
      readonly transactionalId: string;
      readonly producerId: number;
      readonly producerEpoch: number;
      readonly coordinatorEpoch: number;
      readonly commits: boolean;
      readonly transactionVersion: number;
      readonly partitions: readonly TopicPartition[];
    }
  /** Get a new producer id from the controller, then call `provideProducerId` with this token; negative ones are the coordinator's own. */
  | { readonly type: "producerIdWanted"; readonly token: Token };

/** What happened, for people: log lines, timeline of the console. */
export type TransactionEvent =
  | {
      readonly type: "transactionStateChanged";
      readonly transactionalId: string;
      /** null = nobody knew the id. */
      readonly from: TransactionState | null;
      readonly to: TransactionState;
      readonly producerId: number;
      readonly producerEpoch: number;
      readonly partitionCount: number;
      readonly reason: string;
    }
  | { readonly type: "transactionalIdExpired"; readonly transactionalId: string };

export interface Decision {
  /** To be appended at `at.nextOffset`, in this order; they count as applied. */
  readonly records: readonly TransactionRecord[];
  readonly answers: readonly Answer[];
  readonly events: readonly TransactionEvent[];
  readonly effects: readonly TransactionEffect[];
}

/**
 * Commands with what is asked; the answer's type is beside it. `apiVersion` is that of the request: it says which errors the client knows, and
 * whether it speaks transactions v2 (AddPartitionsToTxn 4, EndTxn 5). Authorization, and whether the partitions exist, are the driver's.
 */
export interface CommandTable {
  /** Of a producer with a transactional id; others get a producer id without a coordinator. */
  initProducerId: {
    ask: { request: wire.InitProducerIdRequest; apiVersion: number };
    reply: wire.InitProducerIdResponse;
  };
  /** One transaction of the request: up to version 3 the driver makes it of the `v3AndBelow` fields. */
  addPartitions: {
    ask: { transaction: wire.AddPartitionsToTxnRequestAddPartitionsToTxnTransaction; apiVersion: number };
    reply: wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult;
  };
  /** With the partition of `__consumer_offsets` that the request's group lives in. */
  addOffsets: {
    ask: { request: wire.AddOffsetsToTxnRequest; apiVersion: number; partition: TopicPartition };
    reply: wire.AddOffsetsToTxnResponse;
  };
  endTxn: { ask: { request: wire.EndTxnRequest; apiVersion: number }; reply: wire.EndTxnResponse };
  describeTransactions: {
    ask: { transactionalIds: readonly string[] };
    reply: readonly wire.DescribeTransactionsResponseTransactionState[];
  };
  /** `matchesPattern` stands for the request's `transactionalIdPattern`, a regular expression of RE2; null = every id. */
  listTransactions: {
    ask: { request: wire.ListTransactionsRequest; matchesPattern: ((transactionalId: string) => boolean) | null };
    reply: wire.ListTransactionsResponse;
  };
  /** What became of a `writeMarkers`, as a whole or in parts; repeats do no harm. */
  markersWritten: {
    ask: {
      deliveryId: number;
      transactionalId: string;
      producerId: number;
      producerEpoch: number;
      partitions: readonly TopicPartition[];
    };
    reply: null;
  };
}

export type CommandType = keyof CommandTable;
/** A command: `{ type: "endTxn", token, request, apiVersion }`. */
export type Command<Type extends CommandType = CommandType> = {
  [T in CommandType]: { readonly type: T; readonly token: Token } & Readonly<CommandTable[T]["ask"]>;
}[Type];
export type ReplyOf<Type extends CommandType> = CommandTable[Type]["reply"];
