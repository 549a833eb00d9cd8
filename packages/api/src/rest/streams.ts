/** Applications of `vitrine/streams`, as their instances report them. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals, Nullable, OffsetSchema, PageSchema, PartitionSchema } from "./common.ts";

const Count = Type.Integer({ minimum: 0 });
const Names = Type.Array(Type.String());
const Lag = Nullable(Type.Integer({ minimum: 0, description: "unprocessed offsets; null: unknown" }));
const Rate = Nullable(
  Type.Number({ description: "records per second between each live instance's last two reports; null: unknown" }),
);

export const StreamsOperator = Type.Object({
  name: Type.String(),
  label: Type.String({ description: "what the operator does, such as filter or count" }),
  kind: literals(["source", "processor", "sink"]),
  children: Names,
  topics: Type.Array(Type.String(), { description: "empty for a processor, and for a sink with dynamic topics" }),
  stores: Names,
  processed: Type.Integer({ minimum: 0, description: "records received since the listed instances started" }),
  processed_rate: Rate,
  forwarded_rate: Rate,
  dropped: Type.Array(
    Type.Object({
      reason: Type.String({
        description: "late, null_key, null_value, unreadable, no_join_match, invalid_timestamp or error",
      }),
      count: Count,
      rate: Rate,
      last: Nullable(
        Type.Object(
          { topic: Type.String(), partition: PartitionSchema, offset: OffsetSchema },
          { description: "the input record of the last drop on one of the instances" },
        ),
      ),
    }),
  ),
});
export type StreamsOperator = Static<typeof StreamsOperator>;

export const StreamsInstance = Type.Object({
  instance_id: Type.String(),
  host: Type.String(),
  pid: Type.Integer(),
  status: literals(["live", "silent", "stopped"], {
    description: "silent: its reports ended without a shutdown, so its other fields are out of date",
  }),
  state: Type.String({ description: "as last reported, such as RUNNING, REBALANCING or ERROR" }),
  report_age_ms: Count,
  uptime_ms: Count,
  processing_guarantee: Type.String(),
  last_error: Nullable(Type.String()),
  misplaced_keys: Type.Optional(
    Type.Array(Type.String(), { description: "a message for each source topic with keys in the wrong partition" }),
  ),
  has_other_topology: Type.Boolean({ description: "it runs another topology, so its operators and tasks are omitted" }),
  active_tasks: Count,
  restoring_tasks: Count,
  standby_tasks: Count,
  omitted_tasks: Type.Integer({ minimum: 0, description: "tasks that did not fit its report" }),
  input_rate: Rate,
  state_bytes: Count,
});
export type StreamsInstance = Static<typeof StreamsInstance>;

export const StreamsTask = Type.Object({
  task_id: Type.String(),
  subtopology: Count,
  state: literals(["active", "restoring", "global", "unknown"], {
    description: "unknown: no live instance reports that it owns the task",
  }),
  owner: Nullable(Type.String({ description: "an instance id" })),
  standbys: Type.Array(Type.Object({ instance_id: Type.String(), lag: Lag })),
  restore: Nullable(Type.Object({ restored: Count, remaining: Count }, { description: "in changelog offsets" })),
  inputs: Type.Array(
    Type.Object({ topic: Type.String(), partition: PartitionSchema, position: Nullable(OffsetSchema), lag: Lag }),
  ),
  lag: Lag,
  stream_time_ms: Nullable(Type.Integer()),
  state_bytes: Nullable(Count),
});
export type StreamsTask = Static<typeof StreamsTask>;

export const StreamsSummary = Type.Object({
  application_id: Type.String(),
  state: literals(["running", "rebalancing", "failed", "stopped", "silent", "unknown"], {
    description: "unknown: the status topic has no valid report, or cannot be read now",
  }),
  live_instances: Count,
  input_rate: Rate,
  lag: Lag,
  dropped: Count,
  state_bytes: Nullable(Type.Integer({ minimum: 0, description: "of the live instances, including standby tasks" })),
});
export type StreamsSummary = Static<typeof StreamsSummary>;
export const StreamsList = PageSchema(StreamsSummary);
export type StreamsList = Static<typeof StreamsList>;

export const StreamsDetail = Type.Object({
  ...StreamsSummary.properties,
  subtopologies: Type.Array(
    Type.Object({ id: Count, is_global: Type.Boolean(), operators: Type.Array(StreamsOperator) }),
  ),
  repartition_topics: Names,
  inputs: Type.Array(Type.Object({ topic: Type.String(), lag: Lag })),
  instances: Type.Array(StreamsInstance),
  tasks: Type.Array(StreamsTask),
});
export type StreamsDetail = Static<typeof StreamsDetail>;
