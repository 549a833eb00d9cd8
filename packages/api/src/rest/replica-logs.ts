/** The body of /replica-logs: one snapshot of some partitions, with each replica's own log, its writers and readers. */
import Type from "typebox";
import type { Static } from "typebox";
import { BatchOutline } from "./batches.ts";
import { literals, NodeIdSchema, Nullable, OffsetSchema, PartitionSchema } from "./common.ts";

/** The most partitions in one snapshot. */
export const REPLICA_LOGS_PARTITIONS_MAX = 12;
/** The most records and markers that one replica describes. */
export const REPLICA_LOGS_RECORDS_MAX = 128;

export const LogOutline = Type.Object(
  { from: OffsetSchema, to: OffsetSchema, batches: Type.Array(BatchOutline) },
  {
    description:
      "What this replica holds from `from` up to `to` (exclusive). Offsets in that range that are not listed were " +
      "removed by compaction.",
  },
);
export type LogOutline = Static<typeof LogOutline>;

const CLIENT_NAME = {
  description:
    "a Kafka client's id. For HTTP, the user, or else the page's origin or the product in the User-Agent. Empty " +
    "without DESCRIBE on the cluster",
};

export const PartitionWriter = Type.Object({
  client_id: Type.String(CLIENT_NAME),
  acks: literals(["0", "1", "all"]),
  last_offset: Type.Integer({ ...OffsetSchema, description: "of the last record that it appended to this replica" }),
  age_ms: Type.Integer({ description: "the time since that write" }),
});
export type PartitionWriter = Static<typeof PartitionWriter>;

export const DiscardedRange = Type.Object(
  {
    from: OffsetSchema,
    to: OffsetSchema,
    age_ms: Type.Integer({ description: "the time since the truncation" }),
    /** 0: it wrote them all with acks=all, and acknowledged none. Null: it copied them, or cannot know. */
    acknowledged: Nullable(Type.Integer({ description: "those it wrote with acks=0 or 1; null if unknown" })),
    exact: Type.Boolean({ description: "false: at most that many" }),
  },
  { description: "Offsets that a replica truncated, because the leader lacks them." },
);
export type DiscardedRange = Static<typeof DiscardedRange>;

export const ReplicaLog = Type.Object({
  broker: NodeIdSchema,
  in_sync: Type.Boolean({ description: "it is in the ISR" }),
  source: literals(["replica", "leader", "none"], {
    description:
      "replica: the broker reported its own log. leader: only its log end is known, from another report, as for a " +
      "follower on Apache Kafka. none: the broker did not respond, and its log is unknown",
  }),
  acts_as_leader: Type.Boolean({
    description: "it accepts writes. An isolated broker does so even after another one has been elected",
  }),
  log_start: Nullable(OffsetSchema),
  log_end: Nullable(OffsetSchema),
  durable_end: Nullable(Type.Integer({ ...OffsetSchema, description: "the records below it are on disk" })),
  diverges_at: Nullable(
    Type.Integer({
      ...OffsetSchema,
      description: "its records from this offset on are not in the leader's log; null if there are none, or unknown",
    }),
  ),
  discarded: Type.Union([DiscardedRange, Type.Null()], { description: "its latest truncation since it started" }),
  outline: Type.Union([LogOutline, Type.Null()], { description: "null if it was not requested, or is unknown" }),
  writers: Type.Union([Type.Array(PartitionWriter), Type.Null()], {
    description: "the clients that wrote to this replica in the last 10 s, latest first; null if unknown",
  }),
});
export type ReplicaLog = Static<typeof ReplicaLog>;

export const PartitionGroup = Type.Object({
  group: Type.String(),
  is_rebalancing: Type.Boolean(),
  committed: Nullable(OffsetSchema),
  lag: Nullable(Type.Integer({ description: "as in /groups, up to this snapshot's high watermark" })),
  member: Type.Union([Type.Object({ member_id: Type.String(), client_id: Type.String() }), Type.Null()], {
    description: "the member that the partition is assigned to",
  }),
});
export type PartitionGroup = Static<typeof PartitionGroup>;

export const GrouplessReader = Type.Object({
  client_id: Type.String(CLIENT_NAME),
  position: Type.Integer({ ...OffsetSchema, description: "the offset of its latest fetch" }),
  lag: Nullable(Type.Integer({ description: "from the position, counted like a group's" })),
});
export type GrouplessReader = Static<typeof GrouplessReader>;

export const PartitionLogs = Type.Object({
  partition: PartitionSchema,
  leader: Type.Integer({ ...NodeIdSchema, description: "-1 without a leader" }),
  leader_epoch: Type.Integer(),
  log_start: Nullable(OffsetSchema),
  last_stable_offset: Nullable(OffsetSchema),
  high_watermark: Nullable(Type.Integer({ ...OffsetSchema, description: "null if the leader did not respond" })),
  replicas: Type.Array(ReplicaLog, { description: "in assignment order" }),
  groups: Type.Array(PartitionGroup, { description: "the consumer groups whose lag includes it" }),
  groups_omitted: Type.Integer({ description: "the number of further groups" }),
  readers: Type.Union([Type.Array(GrouplessReader), Type.Null()], {
    description: "the clients that read it without a group; null if unknown, as on Apache Kafka",
  }),
  readers_omitted: Type.Integer({ description: "the number of further readers" }),
});
export type PartitionLogs = Static<typeof PartitionLogs>;

export const ReplicaLogsReply = Type.Object({
  topic: Type.String(),
  topic_id: Type.String(),
  min_isr: Type.Integer({ description: "min.insync.replicas" }),
  partitions: Type.Array(PartitionLogs),
});
export type ReplicaLogsReply = Static<typeof ReplicaLogsReply>;
