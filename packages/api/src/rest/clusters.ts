/** Body of /clusters: the clusters that one server serves. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals, Nullable, PageSchema } from "./common.ts";

export const ServedCluster = Type.Object({
  name: Type.String({ description: "display name" }),
  colour: Nullable(Type.String()),
  path: Type.String({ description: "path prefix of the cluster's API, views and console on this server" }),
  cluster_id: Type.Union([Type.String(), Type.Null()], { description: "null until the cluster first responds" }),
  attached: Type.Boolean({ description: "whether this is an external Apache Kafka cluster" }),
  read_only: Type.Boolean({ description: "Attached with --read-only: requests that would change it return 403" }),
  state: literals(["up", "down"]),
  down_since_ms: Type.Union([Type.Integer(), Type.Null()], { description: "milliseconds since 1970" }),
  reason: Type.Union([Type.String(), Type.Null()], { description: "why the cluster is down" }),
  brokers: Type.Integer(),
  brokers_active: Type.Integer(),
});
export type ServedCluster = Static<typeof ServedCluster>;
export const ServedClusterList = PageSchema(ServedCluster);
export type ServedClusterList = Static<typeof ServedClusterList>;
