/**
 * Frames of a record subscription in a consumer group. The process that holds the socket acts as the group member for
 * the client. `assigned` grants partitions; `revoking` (finish, then `ack`) and `revoked` remove them. The client
 * reports processed records with `ack`.
 */
import Type from "typebox";
import type { Static } from "typebox";
import { literals } from "../rest/common.ts";
import { AssignorSchema, CommitModeSchema, GroupIdSchema, StartSchema } from "../rest/group-members.ts";
import { Cursors, DeliveryFields, From, RecordFilter, strict, SubId, TopicIds } from "./ws-fields.ts";

export const SubGroupFrame = Type.Object(
  {
    t: Type.Literal("sub"),
    id: SubId,
    topics: Type.Array(Type.String({ minLength: 1, maxLength: 249 }), { minItems: 1, maxItems: 64 }),
    group: GroupIdSchema,
    member: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 249,
        description:
          "static member name (group.instance.id): a client that reconnects with it within the session timeout gets " +
          "the same partitions without a rebalance",
      }),
    ),
    replaces: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 1_000,
        description: "the member_id of this client's previous subscription, which is removed if it cannot be resumed",
      }),
    ),
    assignor: Type.Optional(AssignorSchema),
    commit: Type.Optional(CommitModeSchema),
    from: Type.Optional(StartSchema),
    session_timeout_ms: Type.Optional(Type.Integer({ minimum: 6_000, maximum: 1_800_000 })),
    grace_ms: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 600_000,
        description:
          "how long the member stays in the group after the socket closes, so a page can reconnect; default 10000",
      }),
    ),
    temporary: Type.Optional(
      Type.Boolean({
        description: "deletes the group and its offsets when its last member has left",
      }),
    ),
    filter: Type.Optional(RecordFilter),
    ...DeliveryFields,
  },
  { ...strict, description: "Subscribes to records as a member of a consumer group." },
);
export type SubGroupFrame = Static<typeof SubGroupFrame>;

export const AckFrame = Type.Object(
  {
    t: Type.Literal("ack"),
    id: SubId,
    next: Type.Optional(From),
    commit: Type.Optional(Type.Boolean({ description: "false: mark as processed without committing; default true" })),
  },
  {
    ...strict,
    description:
      "Acknowledges all records before `next` (a cursor; with several topics, an object of cursors by topic), or " +
      "all records sent if `next` is omitted. Also completes a pending `revoking`.",
  },
);
export type AckFrame = Static<typeof AckFrame>;

const Partitions = Type.Record(Type.String(), Type.Array(Type.Integer()), { description: "partitions by topic" });

export const AssignedFrame = Type.Object(
  {
    t: Type.Literal("assigned"),
    id: SubId,
    group: Type.String(),
    member_id: Type.String(),
    generation: Type.Integer(),
    partitions: Partitions,
    start: Type.Record(Type.String(), Type.String(), { description: "start cursor by topic" }),
    topic_ids: Type.Optional(TopicIds),
  },
  { description: "The subscription's full current assignment. Sent after every rebalance, even if it is unchanged." },
);
export type AssignedFrame = Static<typeof AssignedFrame>;

export const RevokingFrame = Type.Object(
  {
    t: Type.Literal("revoking"),
    id: SubId,
    partitions: Partitions,
    generation: Type.Integer(),
    deadline_ms: Type.Integer({ description: "time left to finish processing and send ack, in milliseconds" }),
  },
  { description: "These partitions are about to be revoked: finish processing their records, then send ack." },
);
export type RevokingFrame = Static<typeof RevokingFrame>;

export const RevokedFrame = Type.Object({
  t: Type.Literal("revoked"),
  id: SubId,
  partitions: Partitions,
  generation: Type.Integer(),
  reason: literals(["rebalance", "lost"], {
    description:
      "lost: the group rebalanced without this member, so records not acknowledged in time may be delivered twice",
  }),
});
export type RevokedFrame = Static<typeof RevokedFrame>;

export const AckedFrame = Type.Object({ t: Type.Literal("acked"), id: SubId, committed: Cursors });
export type AckedFrame = Static<typeof AckedFrame>;
