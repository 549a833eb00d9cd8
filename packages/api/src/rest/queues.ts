/** Bodies of /queues. A queue is a share group; its jobs are the records of the topics for which it has offsets. */
import Type from "typebox";
import type { Static } from "typebox";
import {
  literals,
  Nullable,
  OffsetSchema,
  CoordinatorPageSchema,
  PartitionSchema,
  ProblemSchema,
  strictObject,
} from "./common.ts";
import { ReadRecord } from "./records.ts";

const TopicName = Type.String({ minLength: 1, maxLength: 249 });
const Count = (description: string) => Nullable(Type.Integer({ minimum: 0, description }));
/** The OpenAPI document describes the counts only once, in `QueueDetail`. */
const BareCount = () => Nullable(Type.Integer({ minimum: 0 }));
const LockMs = Type.Integer({
  minimum: 1_000,
  maximum: 43_200_000,
  description: "lock duration; default: the queue's",
});
const Reason = Type.String({ maxLength: 1_000, description: "the queue's last error; stored with a dead letter" });

export const QueueSettings = Type.Object({
  lock_ms: Type.Integer({ minimum: 1_000, description: "how long a received job is locked" }),
  max_deliveries: Type.Integer({ minimum: 1, description: "deliveries after which a job fails" }),
  max_in_flight: Type.Integer({ minimum: 1, description: "locked jobs per partition" }),
  backoff_ms: Type.Integer({
    minimum: 0,
    description: "delay before the second delivery; doubles with each further one, plus up to 25% of jitter",
  }),
  backoff_max_ms: Type.Integer({ minimum: 0 }),
  dead_letter_topic: Nullable(TopicName),
  paused: Type.Boolean({ description: "no jobs are delivered; jobs in flight can still be acknowledged" }),
});
export type QueueSettings = Static<typeof QueueSettings>;

/** Body of `PATCH /queues/{queue}`. */
export const ChangeQueueBody = strictObject(Type.Partial(QueueSettings).properties);
export type ChangeQueueBody = Static<typeof ChangeQueueBody>;

/** Body of `PUT /queues/{queue}`. */
export const CreateQueueBody = strictObject({
  topic: Type.Optional(Type.String({ minLength: 1, maxLength: 249, description: "default: the queue's name" })),
  from: Type.Optional(literals(["earliest", "latest"], { description: "default earliest" })),
  ...ChangeQueueBody.properties,
});
export type CreateQueueBody = Static<typeof CreateQueueBody>;

const JobLocation = { topic: Type.String(), partition: PartitionSchema, offset: OffsetSchema };
const jobCounts = (count: typeof Count) => ({
  lag: count("jobs that are not complete"),
  waiting: count("jobs that can be received, counted in offsets"),
  in_flight: count("locked jobs"),
  delayed: count("jobs whose delay has not ended"),
  accepted: count("jobs accepted so far"),
  failed: count("jobs rejected or out of deliveries so far"),
  lost: count("offsets that retention.bytes or a record deletion removed before they were processed"),
  oldest_age_ms: count("age of the oldest waiting job, or 0 if none is waiting"),
  failed_attempts: Type.Optional(count("releases, rejections and expired locks so far")),
  last_error: Type.Optional(
    Type.Object(
      { ...JobLocation, time_ms: Type.Integer(), reason: Type.String() },
      { description: "the last failed attempt under the current partition leaders; needs READ on its topic" },
    ),
  ),
});

export const QueuePartition = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  start_offset: Nullable(OffsetSchema),
  ...jobCounts(BareCount),
});
export type QueuePartition = Static<typeof QueuePartition>;

/** An item of `GET /queues`. */
export const QueueSummary = Type.Object({
  queue: Type.String(),
  topics: Type.Array(Type.String()),
  paused: Nullable(Type.Boolean({ description: "null: the caller may not describe the group's configs" })),
  ...jobCounts(BareCount),
  dead: Count("jobs in the dead-letter topic that have not been redriven"),
  dead_letter_error: Type.Optional(
    Type.String({
      description: "why failed jobs cannot be written to the dead-letter topic, which eventually stops delivery",
    }),
  ),
});
export type QueueSummary = Static<typeof QueueSummary>;
export const QueueList = CoordinatorPageSchema(QueueSummary);
export type QueueList = Static<typeof QueueList>;

/** Response of `GET`, `PUT` and `PATCH /queues/{queue}`. */
export const QueueDetail = Type.Object({
  ...QueueSummary.properties,
  ...jobCounts(Count),
  settings: QueueSettings,
  partitions: Type.Array(QueuePartition, { description: "the same counts by partition" }),
  members: Type.Array(Type.Object({ member_id: Type.String(), client_id: Type.String(), host: Type.String() }), {
    description: "Kafka share consumers, and gateways attached to Apache Kafka; HTTP workers do not join the group",
  }),
});
export type QueueDetail = Static<typeof QueueDetail>;

export const Job = Type.Object({
  receipt: Type.String({ description: "identifies this delivery; safe in a URL path" }),
  topic: Type.String(),
  ...ReadRecord.properties,
  delivery_count: Type.Integer({ minimum: 1 }),
  lock_ms: Type.Integer({ description: "time until the job can be delivered again, unless its lock is extended" }),
  alone: Type.Optional(Type.Boolean({ description: "run no other job beside it; only for receives with running" })),
});
export type Job = Static<typeof Job>;

/** Response of `POST /queues/{queue}/receive?max=&wait=&lock_ms=&worker=`. */
export const ReceiveReply = Type.Object({ jobs: Type.Array(Job) });
export type ReceiveReply = Static<typeof ReceiveReply>;

export const JOB_ACTIONS = ["accept", "release", "reject", "extend", "return"] as const;

/** `POST /queues/{queue}/jobs/{receipt}/{action}` takes the optional fields in its query or body. */
export const Acknowledgement = strictObject({
  receipt: Type.String({ minLength: 1, maxLength: 400 }),
  action: literals(JOB_ACTIONS),
  delay_ms: Type.Optional(
    Type.Integer({ minimum: 0, maximum: 604_800_000, description: "for release; default: the queue's backoff" }),
  ),
  reason: Type.Optional(Reason),
  lock_ms: Type.Optional(LockMs),
});
export type Acknowledgement = Static<typeof Acknowledgement>;

/** Body of `POST /queues/{queue}/acknowledge`. */
export const AcknowledgeBody = strictObject({
  acknowledgements: Type.Array(Acknowledgement, { minItems: 1, maxItems: 1_000 }),
});
export type AcknowledgeBody = Static<typeof AcknowledgeBody>;

export const AcknowledgementResult = Type.Object({
  receipt: Type.String(),
  ok: Type.Boolean(),
  lock_ms: Type.Optional(Type.Integer({ description: "the new lock duration, after extend" })),
  problem: Type.Optional(ProblemSchema),
});
export type AcknowledgementResult = Static<typeof AcknowledgementResult>;

export const AcknowledgeReply = Type.Object({ results: Type.Array(AcknowledgementResult) });
export type AcknowledgeReply = Static<typeof AcknowledgeReply>;

/** Response of `POST /queues/{queue}/topic`. */
export const QueueTopic = Type.Object({ topic: Type.String() });
export type QueueTopic = Static<typeof QueueTopic>;

export const OpenJob = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  offset: OffsetSchema,
  state: literals(["waiting", "in_flight", "delayed"]),
  delivery_count: Type.Integer({ minimum: 0 }),
  holder: Nullable(Type.String({ description: "the worker's name, or a share consumer's member id" })),
  until_ms: Nullable(Type.Integer({ description: "when the lock or delay ends, in milliseconds since 1970" })),
});
export type OpenJob = Static<typeof OpenJob>;

/** Response of `GET /queues/{queue}/jobs?state=&max=`. It locks nothing. */
export const OpenJobList = Type.Object({ jobs: Type.Array(OpenJob) });
export type OpenJobList = Static<typeof OpenJobList>;

export const QueueWorker = Type.Object({
  worker: Type.String({ description: "the name in its receives, or else its address" }),
  in_flight: Type.Integer({ minimum: 0, description: "the jobs that it holds" }),
});
export type QueueWorker = Static<typeof QueueWorker>;

/** Response of `GET /queues/{queue}/workers`. */
export const QueueWorkerList = Type.Object({ workers: Type.Array(QueueWorker) });
export type QueueWorkerList = Static<typeof QueueWorkerList>;

export const DeadJob = Type.Object({
  ...ReadRecord.properties,
  source: Type.Object(JobLocation),
  delivery_count: Type.Integer({ minimum: 0 }),
  reason: Nullable(Type.String()),
});
export type DeadJob = Static<typeof DeadJob>;

/** Response of `GET /queues/{queue}/dead?max=`. */
export const DeadJobList = Type.Object({ jobs: Type.Array(DeadJob) });
export type DeadJobList = Static<typeof DeadJobList>;

/** Response of `POST /queues/{queue}/purge`. */
export const PurgeReply = Type.Object({ purged: Count("jobs that were not complete, counted in offsets") });
export type PurgeReply = Static<typeof PurgeReply>;

/** Response of `POST /queues/{queue}/redrive?max=&mode=`. */
export const RedriveReply = Type.Object({
  redriven: Type.Integer({ minimum: 0 }),
  remaining: Type.Integer({ minimum: 0 }),
  needs_copy: Type.Optional(
    Type.Integer({
      minimum: 1,
      description: "remaining jobs whose record was deleted or superseded; they need mode=copy",
    }),
  ),
  skipped: Type.Array(Type.Object({ partition: PartitionSchema, offset: OffsetSchema, reason: Type.String() }), {
    description:
      "dead letters that cannot be redriven; they stay in the dead-letter topic, and no longer count as dead",
  }),
});
export type RedriveReply = Static<typeof RedriveReply>;

/** Response of `POST /topics/{topic}/resend?positions=`. */
export const ResendReply = Type.Object({
  resent: Type.Integer({ minimum: 0 }),
  skipped: Type.Array(RedriveReply.properties.skipped.items),
});
export type ResendReply = Static<typeof ResendReply>;
