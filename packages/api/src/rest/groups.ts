/** Bodies of /groups: list, description, lag, offsets, reset. */
import Type from "typebox";
import type { Static } from "typebox";
import {
  byPartition,
  CoordinatorPageSchema,
  NodeIdSchema,
  Nullable,
  OffsetSchema,
  PartitionSchema,
  strictObject,
} from "./common.ts";

export const GroupSummary = Type.Object({
  group: Type.String(),
  state: Type.String({
    description:
      "Empty, PreparingRebalance, CompletingRebalance, Stable or Dead; for groups of type consumer: Empty, " +
      "Assigning, Reconciling or Stable",
  }),
  type: Type.String({ description: "classic, consumer, or share (see /queues)" }),
  protocol_type: Type.String({ description: "consumer for consumers; empty for a group that only has offsets" }),
  protocol: Nullable(Type.String({ description: "the assignor in use" })),
  members: Type.Integer(),
  coordinator: NodeIdSchema,
});
export type GroupSummary = Static<typeof GroupSummary>;
export const GroupList = CoordinatorPageSchema(GroupSummary);
export type GroupList = Static<typeof GroupList>;

const partitionsByTopic = (description?: string) =>
  Type.Record(Type.String(), Type.Array(PartitionSchema), description === undefined ? {} : { description });

export const PartitionsByTopic = partitionsByTopic();
export type PartitionsByTopic = Static<typeof PartitionsByTopic>;

export const GroupMember = Type.Object({
  member_id: Type.String(),
  instance_id: Nullable(Type.String({ description: "group.instance.id of a static member" })),
  client_id: Type.String(),
  host: Type.String(),
  topics: Type.Array(Type.String(), { description: "topics subscribed to by name" }),
  topic_regex: Type.Optional(
    Type.String({
      description: "subscription pattern (RE2), in a group that uses the consumer protocol",
    }),
  ),
  assigned: partitionsByTopic("current assignment: partitions by topic"),
  target: partitionsByTopic("target assignment; equal to assigned in a classic group"),
  revoking: partitionsByTopic("partitions that the member must still release to other members"),
  served_by: Type.Optional(Type.String({ description: "the process that hosts an HTTP or WebSocket member" })),
});
export type GroupMember = Static<typeof GroupMember>;

export const GroupDetail = Type.Object({
  group: Type.String(),
  state: Type.String(),
  type: Type.String(),
  protocol_type: Type.String(),
  protocol: Nullable(Type.String()),
  coordinator: NodeIdSchema,
  members: Type.Array(GroupMember),
  lag: Nullable(Type.Integer({ description: "total consumer lag in offsets; see /groups/{group}/lag" })),
  queue: Type.Optional(Type.String({ description: "for a share group: the path that describes it as a queue" })),
});
export type GroupDetail = Static<typeof GroupDetail>;

export const PartitionLag = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  committed: Nullable(OffsetSchema),
  end: Nullable(OffsetSchema),
  lag: Nullable(
    Type.Integer({
      description: "offsets from the committed one, or the log start if later, to the end",
    }),
  ),
  lag_seconds: Nullable(
    Type.Number({
      description: "age of the oldest unconsumed record; null: unreadable",
    }),
  ),
  behind_seconds: Type.Optional(Nullable(Type.Number({ description: "its time in the log, if less" }))),
  lost: Nullable(Type.Integer({ description: "unconsumed offsets that were deleted; null: unknown" })),
  member_id: Nullable(Type.String()),
  client_id: Nullable(Type.String()),
  metadata: Type.Optional(Type.String()),
});
export type PartitionLag = Static<typeof PartitionLag>;

export const GroupLagReply = Type.Object({
  group: Type.String(),
  state: Type.String(),
  lag: Nullable(Type.Integer()),
  lag_seconds: Nullable(Type.Number({ description: "the largest of any partition" })),
  lost: Type.Integer({ description: "unconsumed offsets that were deleted" }),
  worst: Nullable(
    Type.Object(
      { topic: Type.String(), partition: PartitionSchema, lag: Type.Integer() },
      { description: "the partition with the largest lag" },
    ),
  ),
  partitions: Type.Array(PartitionLag),
});
export type GroupLagReply = Static<typeof GroupLagReply>;

/** Committed offsets by topic and partition, as in `GET .../offsets` and `PUT .../offsets`. */
export const OffsetsByTopic = Type.Record(Type.String(), Type.Record(Type.String(), OffsetSchema));
export type OffsetsByTopic = Static<typeof OffsetsByTopic>;

export const CommittedOffset = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  offset: OffsetSchema,
  leader_epoch: Nullable(Type.Integer()),
  metadata: Type.String(),
});

export const GroupOffsetsReply = Type.Object({
  group: Type.String(),
  offsets: OffsetsByTopic,
  data: Type.Array(CommittedOffset),
});
export type GroupOffsetsReply = Static<typeof GroupOffsetsReply>;

const OffsetOrMore = Type.Union([
  OffsetSchema,
  strictObject({
    offset: OffsetSchema,
    metadata: Type.Optional(Type.String({ maxLength: 32_767 })),
    leader_epoch: Type.Optional(Type.Integer({ minimum: -1, maximum: 2_147_483_647 })),
  }),
]);

/** Body of `PUT .../offsets` and of a member's commit: `{"orders":{"0":3}}`; the offset is the next one to read. */
export const CommitOffsetsBody = Type.Record(Type.String(), byPartition(OffsetOrMore));
export type CommitOffsetsBody = Static<typeof CommitOffsetsBody>;

export const CommitOffsetsReply = Type.Object({ group: Type.String(), committed: OffsetsByTopic });
export type CommitOffsetsReply = Static<typeof CommitOffsetsReply>;

export const ResetOffsetsBody = strictObject({
  to: Type.Optional(
    Type.Union([
      OffsetSchema,
      Type.String({
        description:
          "earliest, latest, an offset, an ISO 8601 time (2026-11-20T09:00:00Z), or a duration before now " +
          "(15m, 2h, PT15M)",
      }),
    ]),
  ),
  shift: Type.Optional(
    Type.Integer({
      description: "offsets to move by, backwards if negative; instead of `to`",
    }),
  ),
  offsets: Type.Optional(
    Type.Record(Type.String(), byPartition(OffsetSchema), {
      description: "by topic and partition; instead of all other fields",
    }),
  ),
  topics: Type.Optional(Type.Array(Type.String(), { description: "default: all with committed offsets" })),
  partitions: Type.Optional(
    Type.Record(Type.String(), Type.Array(PartitionSchema), { description: "reset only these partitions, by topic" }),
  ),
});
export type ResetOffsetsBody = Static<typeof ResetOffsetsBody>;

export const ResetOffset = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  before: Nullable(OffsetSchema),
  after: OffsetSchema,
  log_start: OffsetSchema,
  end: OffsetSchema,
  clamped: Type.Boolean({ description: "the offset was limited to the log's start or end" }),
});
export type ResetOffset = Static<typeof ResetOffset>;

export const ResetOffsetsReply = Type.Object({
  group: Type.String(),
  dry_run: Type.Boolean(),
  etag: Type.String({
    description: "ETag of the offsets after the reset, or before it in a dry run",
  }),
  partitions: Type.Array(ResetOffset),
});
export type ResetOffsetsReply = Static<typeof ResetOffsetsReply>;

/** Response of `DELETE /groups/{group}?dry_run=1`. */
export const WouldDeleteGroup = Type.Object({
  group: Type.String(),
  etag: Type.String(),
  members: Type.Integer(),
  partitions: Type.Integer({ description: "with a committed offset" }),
});
export type WouldDeleteGroup = Static<typeof WouldDeleteGroup>;

export const DeleteOffsetsReply = Type.Object({ group: Type.String(), deleted: PartitionsByTopic });
export type DeleteOffsetsReply = Static<typeof DeleteOffsetsReply>;

export const SkipRecordBody = strictObject({
  topic: Type.String(),
  partition: PartitionSchema,
  offset: Type.Optional(Type.Integer({ minimum: 0, description: "of the record; optional only in a dry run" })),
  from: Type.Optional(Type.Integer({ minimum: 0, description: "the next record; skips all from it to `offset`" })),
  remove_members: Type.Optional(Type.Boolean({ description: "remove the members first; they rejoin" })),
});
export type SkipRecordBody = Static<typeof SkipRecordBody>;

export const SkipRecordReply = Type.Object({
  offset: OffsetSchema,
  before: Nullable(Type.Integer({ description: "the committed offset; null: none" })),
  others: Type.Optional(Nullable(Type.Integer({ description: "also skipped, with `from`; null: too many to count" }))),
  resumed: Type.Boolean({ description: "a consumer has committed a later record since" }),
  caught_up: Type.Optional(Type.Boolean({ description: "if not resumed: no record follows" })),
});
export type SkipRecordReply = Static<typeof SkipRecordReply>;
