/** The types exchanged between a transaction coordinator and its driver. */
import type { ErrorName, Offset, TopicPartition } from "@vitrine/core";
import type * as wire from "@vitrine/protocol/types";
import type { TransactionRecord } from "@vitrine/protocol/types";
import type { TransactionState } from "./transaction-state.ts";

/**
 * A positive number that the driver chooses to match a response to its request. Each token gets exactly one response.
 */
export type Token = number;

/** The time and log state that the driver passes with every call. */
export interface DecisionContext {
  /** Monotonic time, for deadlines. */
  readonly nowMs: number;
  /** Wall-clock time, for timestamps in records and for transaction timeouts. */
  readonly wallMs: number;
  /** The part of `wallMs` that expiry ignores, such as a recent jump, or a lead over the other nodes. Default 0. */
  readonly untrustedMs?: number;
  /** The offset of the next record to be appended. */
  readonly nextOffset: Offset;
  /** The error that an append would get; null if the partition is writable. */
  readonly writeError: ErrorName | null;
  /** The partition's leader epoch, which markers carry as the coordinator epoch. */
  readonly leaderEpoch: number;
}

export interface CommandResponse {
  readonly token: Token;
  /** The command's `reply` type: a response, or this coordinator's part of one. */
  readonly body: unknown;
}

/** An action for the driver to perform. */
export type TransactionEffect =
  /**
   * Write a marker to every partition, retrying after failures. Report written markers and deleted partitions with
   * `markersWritten`. A new coordinator emits this effect again for each incomplete transaction.
   */
  | {
      readonly type: "writeMarkers";
      /** Must be passed back in `markersWritten`. */
      readonly deliveryId: number;
      readonly transactionalId: string;
      readonly producerId: number;
      readonly producerEpoch: number;
      readonly coordinatorEpoch: number;
      readonly commits: boolean;
      readonly transactionVersion: number;
      readonly partitions: readonly TopicPartition[];
    }
  /**
   * Allocate a producer id, then call `provideProducerId` with this token. The token is negative if no request waits.
   */
  | { readonly type: "producerIdWanted"; readonly token: Token };

/** An event for the broker's log. */
export type TransactionEvent =
  | {
      readonly type: "transactionStateChanged";
      readonly transactionalId: string;
      /** null for a new transactional id. */
      readonly from: TransactionState | null;
      readonly to: TransactionState;
      readonly producerId: number;
      readonly producerEpoch: number;
      readonly partitionCount: number;
      readonly reason: string;
    }
  | { readonly type: "transactionalIdExpired"; readonly transactionalId: string };

export interface Decision {
  /** The driver must append them in order, starting at `nextOffset`. */
  readonly records: readonly TransactionRecord[];
  readonly responses: readonly CommandResponse[];
  readonly events: readonly TransactionEvent[];
  readonly effects: readonly TransactionEffect[];
}

/**
 * The input and reply types of each command. `apiVersion` determines which errors the client supports, and whether it
 * uses transactions v2 (AddPartitionsToTxn 4, EndTxn 5). The driver checks authorization and that partitions exist.
 */
export interface CommandTable {
  /** Only for producers with a transactional id. Others need no coordinator. */
  initProducerId: {
    input: { request: wire.InitProducerIdRequest; apiVersion: number };
    reply: wire.InitProducerIdResponse;
  };
  /** One transaction of the request. Up to version 3, the driver builds it from the `v3AndBelow` fields. */
  addPartitions: {
    input: { transaction: wire.AddPartitionsToTxnRequestAddPartitionsToTxnTransaction; apiVersion: number };
    reply: wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult;
  };
  /** `partition` is the group's partition of `__consumer_offsets`. */
  addOffsets: {
    input: { request: wire.AddOffsetsToTxnRequest; apiVersion: number; partition: TopicPartition };
    reply: wire.AddOffsetsToTxnResponse;
  };
  endTxn: { input: { request: wire.EndTxnRequest; apiVersion: number }; reply: wire.EndTxnResponse };
  describeTransactions: {
    input: { transactionalIds: readonly string[] };
    reply: readonly wire.DescribeTransactionsResponseTransactionState[];
  };
  /** `matchesPattern` is the compiled `transactionalIdPattern`; null matches every id. */
  listTransactions: {
    input: { request: wire.ListTransactionsRequest; matchesPattern: ((transactionalId: string) => boolean) | null };
    reply: wire.ListTransactionsResponse;
  };
  /** Reports some or all partitions of a `writeMarkers` effect as done. It is idempotent. */
  markersWritten: {
    input: {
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
  [T in CommandType]: { readonly type: T; readonly token: Token } & Readonly<CommandTable[T]["input"]>;
}[Type];
export type ReplyOf<Type extends CommandType> = CommandTable[Type]["reply"];
