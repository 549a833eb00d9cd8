/** Damaged replicas of a topic, and the response to accepting a loss. */
import Type from "typebox";
import type { Static } from "typebox";
import { NodeIdSchema, OffsetSchema, PartitionSchema } from "./common.ts";

const OffsetSpan = Type.Object({ first_offset: OffsetSchema, last_offset: OffsetSchema });
export type OffsetSpan = Static<typeof OffsetSpan>;

export const ReplicaDamage = Type.Object({
  partition: PartitionSchema,
  broker: NodeIdSchema,
  state: Type.Enum(["repairing", "no-copy"], {
    description: "no-copy: no replica that responded has these offsets, so reading them fails",
  }),
  offsets: Type.Integer({ description: "the number of unreadable offsets" }),
  ranges: Type.Array(OffsetSpan, { description: "at most the first 20" }),
  unavailable: Type.Array(NodeIdSchema, { description: "replicas that did not respond and may have a copy" }),
});
export type ReplicaDamage = Static<typeof ReplicaDamage>;

export const AcceptLossReply = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  lost: Type.Array(OffsetSpan, { description: "empty if the leader knows of no damage" }),
});
export type AcceptLossReply = Static<typeof AcceptLossReply>;
