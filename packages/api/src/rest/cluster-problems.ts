/** What is wrong in a cluster and its pipelines. These are not the problem documents of failed requests. */
import Type from "typebox";
import type { Static } from "typebox";
import { OffsetSchema, PartitionSchema } from "./common.ts";
import { DataLoss } from "./damage.ts";

export const ProblemKind = Type.Enum([
  "cluster-unreachable",
  "no-quorum",
  "node-unavailable",
  "disk-fault",
  "disk-low",
  "certificate-expiring",
  "partitions-offline",
  "below-min-isr",
  "under-replicated",
  "reassignment-stalled",
  "broker-drained",
  "drain-stalled",
  "replication-lowered",
  "replica-damaged",
  "compaction-held",
  "mixed-releases",
  "data-loss",
  "stray-logs",
  "service-down",
  "state-unknown",
  "group-stalled",
  "group-stopped",
  "group-blocked",
  "group-falling-behind",
  "topic-missing",
  "records-rejected",
  "requests-rejected",
  "producers-forgotten",
  "history-conflict",
  "records-lost",
  "records-expiring",
  "transaction-blocking",
  "connector-failed",
  "connector-retrying",
  "connector-needs-action",
  "query-failed",
  "records-skipped",
  "streams-failed",
  "queue-stalled",
  "jobs-failing",
  "attempts-failing",
  "outage",
  "fault-rules",
  "timestamps-in-seconds",
  "group-id-shared",
  "keys-misplaced",
  "writes-discarded",
  "unexpected-exit",
  "connections-refused",
  "host-unfit",
]);
export type ProblemKind = Static<typeof ProblemKind>;

export const ProblemSeverity = Type.Enum(["critical", "warning", "unknown"], {
  description: "unknown: the component cannot be reached, so its state is not known",
});
export type ProblemSeverity = Static<typeof ProblemSeverity>;

export const ProblemResource = Type.Object({
  type: Type.Enum([
    "cluster",
    "broker",
    "controller",
    "service",
    "topic",
    "group",
    "transaction",
    "connector",
    "query",
    "streams",
    "queue",
  ]),
  name: Type.String({ description: "or its id; empty for the cluster" }),
});
export type ProblemResource = Static<typeof ProblemResource>;

export const ProblemCommand = Type.Object({
  /** What follows `vitrine`, without the cluster's address. */
  args: Type.String(),
  /** The index of its line; absent in `next_step`. */
  evidence: Type.Optional(Type.Integer()),
  /** The UTF-16 index of `vitrine` in that text. */
  start: Type.Integer(),
});
export type ProblemCommand = Static<typeof ProblemCommand>;

export const ProblemSymptom = Type.Object({
  id: Type.String({ description: "stable while the problem lasts" }),
  kind: ProblemKind,
  severity: ProblemSeverity,
  resource: ProblemResource,
  since: Type.Integer({ description: "when it began or was first observed; ms since 1970" }),
  title: Type.String(),
  evidence: Type.Array(Type.String()),
  next_step: Type.String(),
  commands: Type.Array(ProblemCommand),
  record: Type.Optional(
    Type.Object(
      { topic: Type.String(), partition: PartitionSchema, offset: OffsetSchema },
      { description: "where processing failed or stopped" },
    ),
  ),
  candidates: Type.Optional(
    Type.Array(Type.Object({ topic: Type.String(), partition: PartitionSchema }), {
      description:
        "if a group waits in several partitions, at most 200: any may hold a failing record, not only `record`",
    }),
  ),
  losses: Type.Optional(Type.Array(DataLoss, { description: "of data-loss: at most 200, or 20 in a symptom" })),
  losses_omitted: Type.Optional(Type.Integer()),
  fault_rules: Type.Optional(Type.Array(Type.Integer(), { description: "the ids for DELETE /faults/{id}" })),
  foldable: Type.Optional(Type.Literal(true, { description: "a whole group has stopped; these are shown as one" })),
  dismissible: Type.Optional(
    Type.Literal(true, { description: "it reports a past loss; DELETE /cluster/problems/{id} clears it" }),
  ),
});
export type ProblemSymptom = Static<typeof ProblemSymptom>;

export const ClusterProblem = Type.Object({
  ...ProblemSymptom.properties,
  symptoms: Type.Array(ProblemSymptom, { description: "the problems that this one causes" }),
  symptoms_omitted: Type.Integer(),
});
export type ClusterProblem = Static<typeof ClusterProblem>;

/** The response of `GET /cluster/problems`, and `info` of the view `problems`. */
export const ProblemList = Type.Object({
  status: Type.Enum(["ok", "unknown", "warning", "critical"], { description: "the highest severity in the list" }),
  problems: Type.Array(ClusterProblem, {
    description: "causes: those of nodes and the quorum first, then the most severe",
  }),
  omitted: Type.Integer(),
});
export type ProblemList = Static<typeof ProblemList>;
