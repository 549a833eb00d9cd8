/** Damaged replicas of a topic, recorded losses and discards, and the response to accepting a loss. */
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

/** Offsets that a former leader truncated, of which it had written `acknowledged` with acks=0 or acks=1. */
export const DiscardedWrites = Type.Object({
  partition: PartitionSchema,
  broker: NodeIdSchema,
  first_offset: OffsetSchema,
  last_offset: OffsetSchema,
  acknowledged: Type.Integer(),
  exact: Type.Boolean({ description: "false: at most that many" }),
});
export type DiscardedWrites = Static<typeof DiscardedWrites>;

export const DataLoss = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  first_offset: OffsetSchema,
  last_offset: Type.Union([OffsetSchema, Type.Null()], {
    description: "null if the end is unknown. Newer records may have been written at the same offsets",
  }),
  state: Type.Enum(["certain", "possible", "offline"], {
    description: "offline: the partition has no leader until its damaged file is replaced or the loss is accepted",
  }),
  cause: Type.Enum(["sole-replica", "unclean-election", "diverged", "set-aside", "accepted", "rebuild"]),
  broker: NodeIdSchema,
  time: Type.Integer({ description: "when the controller recorded it; ms since 1970" }),
});
export type DataLoss = Static<typeof DataLoss>;

export const AcceptLossReply = Type.Object({
  topic: Type.String(),
  partition: PartitionSchema,
  lost: Type.Array(OffsetSpan, { description: "the offsets that are known to be lost; see also `losses`" }),
  elected: Type.Optional(
    Type.Integer({ description: "the new leader of a partition that was offline; -1 if it is not known yet" }),
  ),
  losses: Type.Optional(
    Type.Array(DataLoss, { description: "after an election: its losses, including possible and open-ended ones" }),
  ),
});
export type AcceptLossReply = Static<typeof AcceptLossReply>;
