/** The data-flow graph: what writes to each topic and what reads it. */
import Type from "typebox";
import type { Static } from "typebox";
import { FLOW_KINDS } from "../flow-nodes.ts";
import { literals, Nullable } from "./common.ts";

const Count = Type.Integer({ minimum: 0 });

export const FlowNode = Type.Object({
  id: Type.String({ description: "KIND:NAME" }),
  kind: literals(FLOW_KINDS),
  name: Type.String({ description: "of a producer, its client id and any user; of subscribers, their topic" }),
  client_id: Type.Optional(Type.String({ description: "of a producer that is a Kafka client" })),
  rate: Type.Optional(Type.Number({ description: "of a topic: offsets appended per second, by all writers" })),
  record_rate: Type.Optional(Type.Number({ description: "likewise in records; absent on an attached cluster" })),
  detail: Nullable(Type.String({ description: "for display, such as 3 partitions" })),
  paused: Type.Optional(Type.Literal(true, { description: "a connector, query or queue that is paused or stopped" })),
  status: literals(["ok", "warning", "critical", "unknown"], {
    description: "its worst severity; unknown: its state cannot be read",
  }),
  problems: Type.Array(Type.Object({ id: Type.String(), title: Type.String() }), {
    description: "its entries in the problem list, worst first",
  }),
});
export type FlowNode = Static<typeof FlowNode>;

export const FlowEdge = Type.Object({
  from: Type.String({ description: "a node id; records move from here" }),
  to: Type.String(),
  kind: literals(["write", "read", "dead_letter"]),
  rate: Nullable(
    Type.Number({ description: "records per second, or offsets that a group commits; null: not measured" }),
  ),
  lag: Nullable(Type.Integer({ minimum: 0, description: "unread offsets of a read edge; null: not measured" })),
});
export type FlowEdge = Static<typeof FlowEdge>;

export const FlowGap = Type.Object({
  kind: literals(FLOW_KINDS, { description: "the kind of node that may be absent" }),
  reason: literals(["unsupported", "unavailable", "forbidden", "limit"]),
  message: Type.String(),
});
export type FlowGap = Static<typeof FlowGap>;

export const FlowGraph = Type.Object({
  focus: Nullable(Type.String({ description: "the requested node, or its owner; null: none, or not found" })),
  nodes: Type.Array(FlowNode, { description: "sorted by id" }),
  edges: Type.Array(FlowEdge, { description: "sorted; each joins a topic and another kind of node" }),
  missing: Type.Array(FlowGap, { description: "what the graph cannot show, and why" }),
  omitted_nodes: Count,
});
export type FlowGraph = Static<typeof FlowGraph>;

/** Who reads a topic whose retention is about to change. */
export const AffectedReaders = Type.Object({
  readers: Type.Array(
    Type.Object({
      kind: literals(FLOW_KINDS),
      name: Type.String(),
      lost_records: Nullable(Type.Integer({ description: "unread offsets that would be deleted now; null: unknown" })),
    }),
  ),
  missing: Type.Array(FlowGap),
});
export type AffectedReaders = Static<typeof AffectedReaders>;
