/** Transactions over HTTP. */
import Type from "typebox";
import type { Static } from "typebox";
import {
  CoordinatorPageSchema,
  NodeIdSchema,
  Nullable,
  OffsetSchema,
  PageSchema,
  PartitionSchema,
  strictObject,
} from "./common.ts";
import { TRANSACTION_STATES } from "../transaction-states.ts";
import { OffsetsByTopic, PartitionsByTopic } from "./groups.ts";
import { RecordEnvelope } from "./records.ts";

/** The offsets of an open transaction in one partition. */
export const TransactionPosition = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  first_offset: Nullable(
    Type.Integer({
      minimum: 0,
      description: "offset of the transaction's first record in this partition; null: none written or none known",
    }),
  ),
  high_watermark: Nullable(OffsetSchema),
  held_back: Nullable(
    Type.Integer({
      minimum: 0,
      description:
        "offsets from the transaction's first record to the high watermark, hidden from read_committed consumers " +
        "until it ends; null: the leader did not respond",
    }),
  ),
});
export type TransactionPosition = Static<typeof TransactionPosition>;

export const Transaction = Type.Object({
  transactional_id: Type.String(),
  state: Type.String({ description: TRANSACTION_STATES.join(", ") }),
  producer_id: Type.Integer(),
  producer_epoch: Nullable(Type.Integer()),
  coordinator: NodeIdSchema,
  timeout_ms: Nullable(
    Type.Integer({ description: "transaction.timeout.ms: a transaction that stays open longer is aborted" }),
  ),
  since_ms: Nullable(
    Type.Integer({
      description: "when the last transaction began, in milliseconds since 1970; null: this producer has not begun one",
    }),
  ),
  open_ms: Nullable(
    Type.Integer({ minimum: 0, description: "how long the transaction has been open; null: none is open" }),
  ),
  partitions: PartitionsByTopic,
  positions: Type.Optional(Type.Array(TransactionPosition, { description: "partitions of the open transaction" })),
});
export type Transaction = Static<typeof Transaction>;
export const TransactionList = CoordinatorPageSchema(Transaction);
export type TransactionList = Static<typeof TransactionList>;

/** Response to an abort or its dry run. */
export const AbortTransactionReply = Type.Object({
  transactional_id: Type.String(),
  dry_run: Type.Boolean(),
  state: Type.String({ description: "state before the abort" }),
  verdict: Type.String({ description: "one-sentence summary of the effect" }),
  producer_id: Type.Integer(),
  producer_epoch: Type.Integer({ description: "the producer epoch that is fenced" }),
  partitions: PartitionsByTopic,
  etag: Type.Optional(Type.String({ description: "only in a dry run" })),
});
export type AbortTransactionReply = Static<typeof AbortTransactionReply>;

/** An entry of a partition leader's producer state. */
export const PartitionProducer = Type.Object({
  producer_id: Type.Integer(),
  producer_epoch: Type.Integer(),
  last_sequence: Nullable(Type.Integer()),
  last_timestamp: Nullable(Type.Integer()),
  coordinator_epoch: Nullable(
    Type.Integer({ description: "coordinator epoch of the last marker; null: no marker yet" }),
  ),
  first_offset: Nullable(
    Type.Integer({ description: "first offset of the open transaction; null: none is open in this partition" }),
  ),
  transactional_id: Nullable(
    Type.String({
      description:
        "transactional id reported by the coordinator; null: no transaction is open, or no coordinator knows it",
    }),
  ),
  hanging: Type.Boolean({
    description:
      "a hanging transaction: it is open in this partition but unknown to every coordinator, so only " +
      "POST .../abort ends it",
  }),
});
export type PartitionProducer = Static<typeof PartitionProducer>;
export const PartitionProducerList = Type.Object({
  ...PageSchema(PartitionProducer).properties,
  omitted: Type.Optional(
    Type.Integer({ description: "the number of older producers that no page lists; none has an open transaction" }),
  ),
});
export type PartitionProducerList = Static<typeof PartitionProducerList>;

/** Response to aborting a hanging transaction in one partition. */
export const AbortHangingReply = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  producer_id: Type.Integer(),
  producer_epoch: Type.Integer(),
  first_offset: OffsetSchema,
  dry_run: Type.Boolean(),
  verdict: Type.String({ description: "one-sentence summary of the effect" }),
  etag: AbortTransactionReply.properties.etag,
});
export type AbortHangingReply = Static<typeof AbortHangingReply>;

export const TransactionRecord = strictObject({ topic: Type.String(), ...RecordEnvelope.properties });
export const TransactionMember = strictObject({
  member_id: Type.String(),
  generation: Type.Integer({ minimum: 0 }),
  instance_id: Type.Optional(Nullable(Type.String())),
});
export const RunTransactionBody = strictObject({
  records: Type.Optional(Type.Array(TransactionRecord)),
  offsets: Type.Optional(Type.Record(Type.String(), OffsetsByTopic, { description: "offsets by group" })),
  members: Type.Optional(Type.Record(Type.String(), Type.Union([Type.String(), TransactionMember]))),
});

/** Response for a committed transaction. */
export const RunTransactionReply = Type.Object({
  committed: Type.Literal(true),
  records: Type.Array(
    Type.Object({
      topic: Type.String(),
      partition: PartitionSchema,
      first_offset: OffsetSchema,
      last_offset: OffsetSchema,
    }),
  ),
  offsets: Type.Record(Type.String(), OffsetsByTopic, { description: "offsets by group, as sent" }),
});
export type RunTransactionReply = Static<typeof RunTransactionReply>;
