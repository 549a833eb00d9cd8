/** Bodies of /brokers, /cluster and /metadata. */
import { CLUSTER_COLOURS, PROCESS_ROLES } from "@vitrine/core";
import Type from "typebox";
import type { Static } from "typebox";
import { literals, NodeIdSchema, Nullable, OffsetSchema, PageSchema } from "./common.ts";
import { ProcessRow } from "./process-control.ts";

export const BrokerSummary = Type.Object({
  id: NodeIdSchema,
  state: literals(["active", "fenced", "shutting_down"]),
  cordoned: Type.Optional(Type.Literal(true, { description: "it is draining or drained, and gets no new replicas" })),
  epoch: Type.Integer(),
  host: Type.String(),
  kafka: Type.String({ description: "host:port for Kafka clients" }),
  http: Type.Union([Type.String(), Type.Null()]),
  rack: Type.Union([Type.String(), Type.Null()]),
  controller: Type.Boolean({ description: "whether this is the active controller" }),
  leaders: Type.Integer({ description: "number of partitions it leads" }),
  replicas: Type.Integer(),
  not_in_sync: Type.Integer({ description: "number of its replicas that are not in the ISR" }),
  heard_ms_ago: Type.Union([Type.Integer(), Type.Null()]),
  process: Type.Union([ProcessRow, Type.Null()], { description: "null unless this server manages the processes" }),
});
export type BrokerSummary = Static<typeof BrokerSummary>;
export const BrokerList = PageSchema(BrokerSummary);

/** Body of `PATCH /cluster`. Omitted fields are unchanged. */
export const LabelClusterBody = Type.Object(
  {
    name: Type.Optional(Type.Union([Type.String({ minLength: 1, maxLength: 60 }), Type.Null()])),
    colour: Type.Optional(Type.Union([Type.String({ enum: [...CLUSTER_COLOURS] }), Type.Null()])),
  },
  { additionalProperties: false, minProperties: 1 },
);
export type LabelClusterBody = Static<typeof LabelClusterBody>;

export const ClusterReleases = Type.Object({
  level: Nullable(Type.Integer({ description: "the level of the feature vitrine.version; null for Apache Kafka" })),
  mixed: Type.Boolean({ description: "whether any process runs another release than this server" }),
  processes: Type.Array(
    Type.Object({
      role: Type.Enum([...PROCESS_ROLES]),
      name: Type.String({ description: "a node's id, or the address from which the process connects" }),
      release: Nullable(Type.String({ description: "null if the node does not respond" })),
    }),
  ),
});
export type ClusterReleases = Static<typeof ClusterReleases>;

export const ClusterReply = Type.Object({
  cluster_id: Type.String(),
  name: Type.Union([Type.String(), Type.Null()], { description: "display name; null if not set" }),
  colour: Nullable(Type.String()),
  controller: NodeIdSchema,
  quorum: Type.Union([Type.Boolean(), Type.Null()], {
    description:
      "whether a majority of the controllers is reachable, as far as this node knows; null only with `at`, if " +
      "unknown for that time",
  }),
  metadata: Type.Object({ offset: OffsetSchema, epoch: Type.Integer() }),
  brokers: Type.Integer(),
  brokers_active: Type.Integer(),
  topics: Type.Integer(),
  partitions: Type.Integer(),
  under_replicated: Type.Integer(),
  leaderless: Type.Integer(),
  processes: Type.Array(ProcessRow),
  removed_brokers: Type.Optional(Type.Array(NodeIdSchema, { description: "drained and unregistered; absent if none" })),
  fault_rules: Type.Optional(
    Type.Integer({
      description: "active fault rules, if there are any; a broker counts those of all gateways, a gateway its own",
    }),
  ),
});
export type ClusterReply = Static<typeof ClusterReply>;
