/** Bodies of /reassignments and /elections: replica placement and partition leadership. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals, NodeIdSchema, PartitionSchema, strictObject } from "./common.ts";

const BrokerId = Type.Integer({ minimum: 0, maximum: 2_147_483_647 });
const Bytes = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
const TopicName = Type.String({ minLength: 1, maxLength: 249 });
const Intended = Type.Integer({ minimum: 1, maximum: 32_767, description: "the factor that `spread` will restore" });

/** A partition entry in Kafka's reassignment file format. */
export const ReassignablePartition = strictObject({
  topic: TopicName,
  partition: PartitionSchema,
  replicas: Type.Optional(Type.Array(BrokerId, { description: "target replicas, preferred leader first" })),
  before: Type.Optional(
    Type.Array(BrokerId, {
      description: "expected current replicas; if they differ, nothing is moved (409)",
    }),
  ),
  bytes: Type.Optional(Type.Union([Bytes, Type.Null()], { description: "copied from a plan; ignored" })),
  intended_replication: Type.Optional(Intended),
  log_dirs: Type.Optional(Type.Array(Type.String(), { description: "written by Kafka's tools; ignored" })),
});
export type ReassignablePartition = Static<typeof ReassignablePartition>;

/** Body of `POST /reassignments`. */
export const ReassignBody = strictObject({
  topics: Type.Optional(Type.Array(TopicName, { minItems: 1, description: "topics to reassign; default: all topics" })),
  partitions: Type.Optional(
    Type.Array(ReassignablePartition, {
      description: "individual partitions; `replicas` sets their exact replicas, as in a Kafka reassignment file",
    }),
  ),
  empty: Type.Optional(
    Type.Array(BrokerId, { minItems: 1, description: "brokers to drain of the selected partitions" }),
  ),
  replication: Type.Optional(Type.Integer({ minimum: 1, maximum: 32_767, description: "target replication factor" })),
  fewer_replicas: Type.Optional(
    Type.Boolean({
      description: "reduce the replication factor if too few brokers remain; otherwise the request fails with 422",
    }),
  ),
  force: Type.Optional(Type.Boolean({ description: "even if records would be lost or writes would start to fail" })),
  spread: Type.Optional(Type.Boolean({ description: "balance replicas and leaders evenly across brokers" })),
  accept_replication: Type.Optional(Type.Boolean({ description: "keep the factors that a drain has lowered" })),
  throttle: Type.Optional(
    Type.Union([Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), Type.Null()], {
      description:
        "replication throttle in bytes per second, sent and received per broker, for all moving replicas until they " +
        "are in sync; null removes the throttle",
    }),
  ),
  version: Type.Optional(Type.Literal(1, { description: "version of Kafka's reassignment file format" })),
  effect: Type.Optional(Type.Unknown({ description: "copied from a plan; ignored" })),
});
export type ReassignBody = Static<typeof ReassignBody>;

const LoadChange = {
  replicas_before: Type.Integer(),
  replicas_after: Type.Integer(),
  preferred_before: Type.Integer({ description: "number of partitions for which it is the preferred leader" }),
  preferred_after: Type.Integer(),
};

const InternalCount = Type.Optional(Type.Integer({ description: "how many of them belong to internal topics" }));

export const BrokerShare = Type.Object({
  broker: BrokerId,
  rack: Type.Union([Type.String(), Type.Null()]),
  active: Type.Boolean({ description: "the broker is not fenced, cordoned or shutting down" }),
  ...LoadChange,
  internal: Type.Optional(Type.Object(LoadChange, { description: "the part of these counts in internal topics" })),
  bytes_before: Type.Union([Bytes, Type.Null()], { description: "null: the broker is not responding" }),
  bytes_after: Type.Union([Bytes, Type.Null()]),
  bytes_free: Type.Union([Bytes, Type.Null()], { description: "current free disk space" }),
});
export type BrokerShare = Static<typeof BrokerShare>;

/**
 * disk-full: a broker lacks space for its new replicas. fewer-replicas: the replication factor decreases. single-copy:
 * a partition is left with one replica. one-rack: all replicas of a partition share a rack.
 */
export const ReassignmentRisk = Type.Object({
  kind: literals([
    "disk-full",
    "fewer-replicas",
    "single-copy",
    "one-rack",
    "out-of-sync",
    "offline-target",
    "size-unknown",
    "under-way",
    "broker-left-out",
    "writes-fail",
    "records-lost",
  ]),
  text: Type.String(),
  fix: Type.Optional(Type.String({ description: "how to remove the risk; if present, the plan needs `force`" })),
});
export type ReassignmentRisk = Static<typeof ReassignmentRisk>;

export const ReassignmentEffect = Type.Object({
  text: Type.String({ description: "one-sentence summary of the effect" }),
  bytes: Type.Integer({ description: "bytes to copy between brokers, counting known sizes only" }),
  replicas: Type.Integer({ description: "number of replicas to copy" }),
  brokers: Type.Array(BrokerShare),
  risks: Type.Array(ReassignmentRisk),
  etag: Type.Optional(Type.String({ description: "in a dry run, for If-Match" })),
});
export type ReassignmentEffect = Static<typeof ReassignmentEffect>;

export const PlannedPartition = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  replicas: Type.Array(BrokerId),
  before: Type.Array(BrokerId),
  intended_replication: Type.Optional(Intended),
  bytes: Type.Union([Bytes, Type.Null()], { description: "bytes to copy; null: the leader did not report a size" }),
});
export type PlannedPartition = Static<typeof PlannedPartition>;

/** Valid both as a Kafka reassignment file and as the body of `POST /reassignments`. */
export const ReassignmentPlan = Type.Object({
  version: Type.Literal(1),
  partitions: Type.Array(PlannedPartition, { description: "only the partitions that change" }),
  effect: ReassignmentEffect,
});
export type ReassignmentPlan = Static<typeof ReassignmentPlan>;

const PausedFor = Type.Optional(Type.Array(BrokerId, { description: "brokers whose copies wait for disk space" }));

const LeftToCopy = {
  bytes_left: Type.Union([Bytes, Type.Null()], { description: "null: a broker is not responding" }),
  bytes_per_second: Type.Union([Bytes, Type.Null()], { description: "null until progress has been requested twice" }),
  seconds_left: Type.Union([Type.Integer(), Type.Null()]),
};

export const PartitionReassignment = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  replicas: Type.Array(BrokerId, { description: "target replicas" }),
  adding: Type.Array(BrokerId),
  removing: Type.Array(BrokerId),
  bytes: Type.Union([Bytes, Type.Null()], { description: "total bytes to copy" }),
  ...LeftToCopy,
});
export type PartitionReassignment = Static<typeof PartitionReassignment>;

/** Response of `GET /reassignments`. */
export const OngoingReassignments = Type.Object({
  partitions: Type.Integer({ description: "number of reassignments in progress" }),
  internal_partitions: InternalCount,
  paused_for: PausedFor,
  ...LeftToCopy,
  throttled_topics: Type.Array(Type.String(), {
    description: "topics with throttled replicas; DELETE /reassignments also removes the throttle",
  }),
  data: Type.Array(PartitionReassignment, { description: "the first 1,000 partitions" }),
});
export type OngoingReassignments = Static<typeof OngoingReassignments>;

/** Body of `PUT /brokers/{id}/drain`. */
export const DrainBody = strictObject({
  throttle: ReassignBody.properties.throttle,
  fewer_replicas: ReassignBody.properties.fewer_replicas,
  force: ReassignBody.properties.force,
});
export type DrainBody = Static<typeof DrainBody>;

/** Response of `GET /brokers/{id}/drain`. */
export const BrokerDrain = Type.Object({
  broker: BrokerId,
  state: literals(["none", "draining", "stalled", "drained"]),
  voter: Type.Boolean({ description: "a voter can be drained, but not unregistered" }),
  replicas: Type.Integer({ description: "number of replicas that are still on the broker" }),
  internal_replicas: InternalCount,
  paused_for: PausedFor,
  waiting_for: Type.Array(BrokerId, { description: "fenced brokers that the moves need" }),
  ...LeftToCopy,
});
export type BrokerDrain = Static<typeof BrokerDrain>;

const PartitionName = Type.Object({ topic: Type.String(), partition: PartitionSchema });

/** Response of `DELETE /reassignments`. */
export const CancelledReassignments = Type.Object({
  cancelled: Type.Array(PartitionName, { description: "these partitions keep their original replicas" }),
});
export type CancelledReassignments = Static<typeof CancelledReassignments>;

export const LeaderChange = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  from: NodeIdSchema,
  to: NodeIdSchema,
});

/** Response of `POST /elections`. */
export const ElectionReply = Type.Object({
  etag: Type.Optional(Type.String({ description: "only in a dry run" })),
  elected: Type.Array(LeaderChange, { description: "partitions whose leadership moved back to the preferred leader" }),
  unavailable: Type.Array(LeaderChange, {
    description: "partitions whose preferred leader is out of sync or inactive; their current leaders stay",
  }),
});
export type ElectionReply = Static<typeof ElectionReply>;
