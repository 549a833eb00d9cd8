/** Bodies of /topics: creation, change, list, description, configuration. */
import Type from "typebox";
import type { Static } from "typebox";
import { byPartition, NodeIdSchema, OffsetSchema, PageSchema, PartitionSchema, strictObject } from "./common.ts";
import { DiscardedWrites, ReplicaDamage } from "./damage.ts";
import { AffectedReaders } from "./flow.ts";

/** The longest string that the Kafka protocol can carry. */
const SettingText = Type.String({ maxLength: 32_767 });

/** Larger JSON numbers lose precision and must be sent as strings. */
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;
/** Kafka's config values are strings, but JSON numbers and booleans are accepted too. */
const SettingValue = Type.Union([
  SettingText,
  Type.Number({ minimum: -INTEGER_MAX, maximum: INTEGER_MAX }),
  Type.Boolean(),
]);

const COUNT = { minimum: -1, description: "1 or more; -1 or absent: the cluster default" };

/** Body of `PUT /topics/{topic}`. An empty body uses all defaults. */
export const CreateTopicBody = strictObject({
  partitions: Type.Optional(Type.Integer({ ...COUNT, maximum: 10_000 })),
  replication: Type.Optional(Type.Integer({ ...COUNT, maximum: 32_767 })),
  assignments: Type.Optional(
    byPartition(Type.Array(NodeIdSchema, { minItems: 1 }), {
      description: "broker ids by partition, preferred leader first; excludes partitions and replication",
    }),
  ),
  config: Type.Optional(Type.Record(Type.String(), SettingValue)),
});
export type CreateTopicBody = Static<typeof CreateTopicBody>;

/** Body of `PATCH /topics/{topic}`: the count may only grow. */
export const PatchTopicBody = strictObject({ partitions: Type.Integer({ minimum: 1, maximum: 10_000 }) });

/** Body of `PATCH /topics/{topic}/config`. Null resets a setting to its default. */
export const PatchConfigBody = Type.Record(Type.String(), Type.Union([SettingValue, Type.Null()]));
export type PatchConfigBody = Static<typeof PatchConfigBody>;

/** The most records that new retention or compaction settings would delete, as reported by the leaders. */
export const WouldDelete = Type.Object({
  records: Type.Integer(),
  bytes: Type.Union([Type.Integer(), Type.Null()], { description: "null: not counted" }),
  partitions: Type.Array(
    Type.Object({
      partition: PartitionSchema,
      log_start: OffsetSchema,
      would_start: OffsetSchema,
      bytes: Type.Union([Type.Integer(), Type.Null()]),
    }),
    { description: "partitions that would lose records" },
  ),
  compactable: Type.Optional(Type.Integer({ description: "part of records" })),
  unavailable: Type.Array(PartitionSchema, { description: "partitions whose leaders did not report" }),
});
export type WouldDelete = Static<typeof WouldDelete>;

/** A `WouldDelete`, and the offsets that its `compactable` counts. */
export interface ConfigLoss {
  readonly loss: WouldDelete;
  readonly compactable: readonly { readonly partition: number; readonly start: number; readonly end: number }[];
}

/** Response of `PATCH /topics/{topic}/config?dry_run=1`. */
export const WouldChangeConfig = Type.Object({
  topic: Type.String(),
  would_change: Type.Record(Type.String(), Type.Union([SettingText, Type.Null()])),
  would_delete: Type.Union([WouldDelete, Type.Null()], { description: "null: the change deletes nothing" }),
  affected: Type.Optional(AffectedReaders),
  etag: Type.String(),
});
export type WouldChangeConfig = Static<typeof WouldChangeConfig>;

/** Response of `DELETE /topics/{topic}` and `DELETE /topics/{topic}/records` with `dry_run=1`. */
export const WouldDeleteRecords = Type.Object({
  topic: Type.String(),
  etag: Type.String(),
  records: Type.Integer(),
  partitions: Type.Array(Type.Object({ partition: PartitionSchema, log_start: OffsetSchema, end: OffsetSchema })),
  unavailable: Type.Array(PartitionSchema, { description: "partitions whose leaders did not report" }),
});
export type WouldDeleteRecords = Static<typeof WouldDeleteRecords>;

export const TopicSummary = Type.Object({
  name: Type.String(),
  topic_id: Type.String(),
  internal: Type.Boolean(),
  partitions: Type.Integer(),
  replication: Type.Integer(),
  min_isr: Type.Optional(Type.Integer({ description: "the effective min.insync.replicas" })),
  under_replicated: Type.Integer({ description: "partitions whose ISR is below the replication factor" }),
  leaderless: Type.Integer(),
});
export type TopicSummary = Static<typeof TopicSummary>;
export const TopicList = PageSchema(TopicSummary);

export const PartitionDetail = Type.Object({
  partition: PartitionSchema,
  leader: NodeIdSchema,
  leader_epoch: Type.Integer(),
  partition_epoch: Type.Integer(),
  replicas: Type.Array(NodeIdSchema),
  isr: Type.Array(NodeIdSchema),
  elr: Type.Array(NodeIdSchema),
  adding: Type.Optional(Type.Array(NodeIdSchema, { description: "the replicas that a reassignment is adding" })),
  log_start: Type.Union([OffsetSchema, Type.Null()]),
  high_watermark: Type.Union([OffsetSchema, Type.Null()], { description: "null while the leader is not responding" }),
});
export type PartitionDetail = Static<typeof PartitionDetail>;

/** Totals over the partitions with a reachable leader. Counters reset when a broker restarts. */
export const Compaction = Type.Object({
  partitions: Type.Integer({
    description: "partitions covered by these figures; a broker reports only those it leads",
  }),
  clean_bytes: Type.Integer({ description: "bytes already compacted" }),
  dirty_bytes: Type.Integer({ description: "bytes written since the last compaction" }),
  dirty_ratio: Type.Number({ description: "dirty_bytes as a fraction of clean and dirty bytes" }),
  due_ratio: Type.Number({
    description: "min.cleanable.dirty.ratio: a partition with a larger dirty_ratio is compacted",
  }),
  last_run_ms: Type.Union([Type.Integer(), Type.Null()], {
    description: "when the last compaction ended, in milliseconds since 1970",
  }),
  won_bytes: Type.Integer({ description: "removed by compaction" }),
  uncleanable: Type.Integer({ description: "partitions where a corrupt batch stops compaction" }),
});
export type Compaction = Static<typeof Compaction>;

export const TopicDetail = Type.Object({
  name: Type.String(),
  topic_id: Type.String(),
  internal: Type.Boolean(),
  replication: Type.Integer(),
  partitions: Type.Array(PartitionDetail),
  config: Type.Record(Type.String(), Type.String(), { description: "topic-level overrides only" }),
  compaction: Type.Union([Compaction, Type.Null()], {
    description: "null: the topic is not compacted, or not checked yet",
  }),
  last_write_ms: Type.Optional(
    Type.Integer({ description: "when it was last written, in milliseconds since 1970; absent if empty or unknown" }),
  ),
  damage: Type.Optional(
    Type.Array(ReplicaDamage, { description: "present while a running broker has a damaged replica" }),
  ),
  discarded: Type.Optional(Type.Array(DiscardedWrites, { description: "lost acks=0 or 1 writes, until dismissed" })),
});
export type TopicDetail = Static<typeof TopicDetail>;

export const LeaderEpoch = Type.Object({
  epoch: Type.Integer(),
  start_offset: Type.Union([OffsetSchema, Type.Null()], {
    description: "first offset of the epoch; null: the epoch starts at the beginning of the log",
  }),
  end_offset: Type.Integer({
    minimum: 0,
    description: "first offset of the next epoch; for the newest epoch, the log end offset",
  }),
});

/** The leader epoch history of a partition. */
export const LeaderEpochs = Type.Object({
  partition: PartitionSchema,
  leader: NodeIdSchema,
  leader_epoch: Type.Integer({ description: "current leader epoch; not listed in `epochs` until it has a record" }),
  epochs: Type.Union([Type.Array(LeaderEpoch), Type.Null()], {
    description: "newest first; null while the leader is not responding",
  }),
});
export type LeaderEpochs = Static<typeof LeaderEpochs>;
export const LeaderEpochsList = PageSchema(LeaderEpochs);
export type LeaderEpochsList = Static<typeof LeaderEpochsList>;

export const ConfigEntry = Type.Object({
  name: Type.String(),
  value: Type.Union([Type.String(), Type.Null()]),
  source: Type.String({ description: "topic, broker, cluster or default" }),
  default: Type.Boolean(),
  default_value: Type.Optional(Type.String({ description: "if changed" })),
  read_only: Type.Boolean(),
  sensitive: Type.Boolean(),
  type: Type.String(),
  doc: Type.Union([Type.String(), Type.Null()]),
});
export type ConfigEntry = Static<typeof ConfigEntry>;
export const ConfigList = PageSchema(ConfigEntry);
export type ConfigList = Static<typeof ConfigList>;
