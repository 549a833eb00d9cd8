/**
 * Bodies of /groups/{group}/members: join, poll, commit and leave. The responding process acts as the group member for
 * the caller.
 */
import Type from "typebox";
import type { Static, TLiteral } from "typebox";
import { literals, OffsetSchema, PartitionSchema, strictObject } from "./common.ts";
import { PartitionsByTopic } from "./groups.ts";
import { ReadRecord } from "./records.ts";

export const ASSIGNORS = ["range", "roundrobin", "sticky", "cooperative-sticky"] as const;
export type AssignorName = (typeof ASSIGNORS)[number];

export const AssignorSchema = Type.Union(
  // A union of an array that is no tuple has the type `never`.
  ASSIGNORS.map((name) => Type.Literal(name)) as [TLiteral<AssignorName>],
  {
    description:
      "offer only this assignor; by default all are offered, with range preferred, so any client can share the group",
  },
);

export const GroupIdSchema = Type.String({ minLength: 1, maxLength: 249 });

export const CommitModeSchema = literals(["manual", "delivered"], {
  description:
    "manual: records are delivered until they are committed. delivered: each poll commits the records of the " +
    "previous poll, even if its response was lost",
});

export const StartSchema = literals(["earliest", "latest"], {
  description: "where to start in a partition without a committed offset; default earliest",
});

const Milliseconds = (minimum: number, maximum: number, description: string) =>
  Type.Optional(Type.Integer({ minimum, maximum, description }));

/** Body of `POST /groups/{group}/members`. */
export const JoinGroupBody = strictObject({
  topics: Type.Array(Type.String({ minLength: 1, maxLength: 249 }), { minItems: 1, maxItems: 1_000 }),
  member: Type.Optional(
    Type.String({
      pattern: "^[A-Za-z0-9._-]{1,200}$",
      description:
        "member name, used as group.instance.id: rejoining with the same name gets the same partitions. " +
        "Generated if omitted",
    }),
  ),
  assignor: Type.Optional(AssignorSchema),
  from: Type.Optional(StartSchema),
  commit: Type.Optional(CommitModeSchema),
  session_timeout_ms: Milliseconds(
    6_000,
    1_800_000,
    "how long the group waits for a member whose process has died; default 45000",
  ),
  max_poll_interval_ms: Milliseconds(
    1_000,
    86_400_000,
    "the member leaves the group after this long without a poll; default 300000",
  ),
});
export type JoinGroupBody = Static<typeof JoinGroupBody>;

/**
 * joining: the group is waiting for other members, and the client should continue polling. stable: the member has its
 * assignment.
 */
export const MemberState = literals(["joining", "stable"]);
export type MemberState = Static<typeof MemberState>;

export const MemberReply = Type.Object({
  group: Type.String(),
  member: Type.String({ description: "the member's name in paths under /groups/{group}/members" }),
  member_id: Type.String({ description: "member id assigned by the coordinator; empty while joining" }),
  state: MemberState,
  generation: Type.Integer(),
  protocol: Type.Union([Type.String(), Type.Null()]),
  assignment: PartitionsByTopic,
  served_by: Type.String({ description: "the process that hosts the member; send polls there" }),
  records: Type.String({ description: "path to poll" }),
});
export type MemberReply = Static<typeof MemberReply>;

export const MemberRecordsReply = Type.Object({
  records: Type.Array(Type.Object({ topic: Type.String(), ...ReadRecord.properties })),
  state: MemberState,
  generation: Type.Integer(),
  assignment: PartitionsByTopic,
  rebalanced: Type.Boolean({ description: "whether the assignment changed since the previous response" }),
  next: Type.Record(Type.String(), Type.Record(Type.String(), OffsetSchema), {
    description: "positions after these records; a commit with the body {} commits them",
  }),
  lag: Type.Integer({ description: "offsets in the member's partitions that have not been delivered yet" }),
  unavailable: Type.Optional(PartitionsByTopic),
  gaps: Type.Optional(
    Type.Array(
      Type.Object({
        topic: Type.String(),
        partition: PartitionSchema,
        from: OffsetSchema,
        to: OffsetSchema,
        reason: literals(["retention", "truncated", "topic_recreated"]),
      }),
      { description: "positions that were no longer valid: reading continued at `to` instead of `from`" },
    ),
  ),
});
export type MemberRecordsReply = Static<typeof MemberRecordsReply>;

export const LeaveReply = Type.Object({
  group: Type.String(),
  member: Type.String(),
  left: Type.Boolean(),
  partitions: Type.Record(Type.String(), Type.Array(PartitionSchema)),
});
export type LeaveReply = Static<typeof LeaveReply>;
