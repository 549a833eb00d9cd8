/**
 * Schemas of the `/v1/ws` frames (subprotocol `vitrine.v1+json`). They validate incoming frames, generate the AsyncAPI
 * document and provide the client's types. Outgoing frames are described but not validated. A text frame carries one
 * object or an array of objects.
 */
import Type from "typebox";
import type { Static, TSchema } from "typebox";
import type { LiveEvent } from "../views/events.ts";
import type { Problem } from "../problem.ts";
import { DECODED_KEY, DECODED_VALUE } from "../records/decoded-fields.ts";
import { literals, OffsetSchema, PartitionSchema, ProblemSchema, strictObject } from "../rest/common.ts";
import { WS_LIMITS } from "./ws-constants.ts";
import { Cursors, DeliveryFields, From, RecordFilter, strict, SubId, TopicIds } from "./ws-fields.ts";
import { AckFrame, AckedFrame, AssignedFrame, RevokedFrame, RevokingFrame, SubGroupFrame } from "./ws-groups.ts";
import { ProducedFrame, ProduceFrame } from "./ws-produce.ts";
import { AvailabilityFrame, LogStartFrame, ProgressFrame, ServerHeartbeatFrame } from "./ws-progress.ts";
import { AcknowledgedFrame, AcknowledgeFrame, CancelFrame, JobsFrame, ReceiveFrame } from "./ws-queues.ts";
import { SubTableFrame, TableFrame } from "./ws-tables.ts";

export { SubId } from "./ws-fields.ts";

export const HelloFrame = Type.Object(
  {
    t: Type.Literal("hello"),
    client: Type.Optional(Type.String({ maxLength: 256, description: "client name and version, for the server log" })),
    auth: Type.Optional(strictObject({ bearer: Type.Optional(Type.String({ maxLength: 4096 })) })),
    resume: Type.Optional(
      Type.String({
        maxLength: 64,
        description: "session id from an earlier welcome; its group members move to this connection",
      }),
    ),
  },
  { ...strict, description: "Must be the first frame, sent within 10 s. No other frame is allowed before welcome." },
);

export const AuthFrame = Type.Object(
  { t: Type.Literal("auth"), token: Type.String({ minLength: 1, maxLength: 16_384 }) },
  {
    ...strict,
    description:
      "Replaces the connection's token before it expires; subscriptions continue. A token with another user or " +
      "scope closes the connection with 4011, and an invalid one with 4401.",
  },
);

export const SubRecordsFrame = Type.Object(
  {
    t: Type.Literal("sub"),
    id: SubId,
    topics: Type.Array(Type.String({ minLength: 1, maxLength: 249 }), { minItems: 1, maxItems: 64 }),
    partitions: Type.Optional(Type.Array(PartitionSchema, { minItems: 1, maxItems: 1_000 })),
    from: Type.Optional(From),
    filter: Type.Optional(RecordFilter),
    check_retention: Type.Optional(Type.Boolean({ deprecated: true, description: "ignored; a 0.6.0 page sends it" })),
    mode: Type.Optional(literals(["all", "sample"])),
    max_rate: Type.Optional(
      Type.Integer({ minimum: 1, maximum: 100_000, description: "records per second in sample mode" }),
    ),
    ...DeliveryFields,
  },
  {
    ...strict,
    description: "Subscribes to all records, in order per partition, with credit-based flow control and a cursor.",
  },
);

export const SubViewFrame = Type.Object(
  {
    t: Type.Literal("sub"),
    id: SubId,
    view: Type.String({ minLength: 1, maxLength: 300 }),
    hz: Type.Optional(Type.Number({ minimum: 0.1, maximum: 60 })),
    from: Type.Optional(Type.String({ maxLength: 100, description: "event cursor to resume from" })),
  },
  { ...strict, description: "Subscribes to a live view. Only the latest state is sent, and no credits are needed." },
);

export const CreditFrame = Type.Object(
  {
    t: Type.Literal("credit"),
    id: SubId,
    records: Type.Optional(Type.Integer({ minimum: 0 })),
    bytes: Type.Optional(Type.Integer({ minimum: 0 })),
  },
  { ...strict, description: "Adds credit to a record subscription's window. Send it after processing the records." },
);

export const SeekFrame = Type.Object(
  { t: Type.Literal("seek"), id: SubId, from: From, gen: Type.Integer({ minimum: 0 }) },
  { ...strict, description: "Moves the subscription to another position. Records sent afterwards carry gen." },
);

export const PauseFrame = Type.Object(
  { t: Type.Literal("pause"), id: Type.Optional(SubId) },
  { ...strict, description: "Applies to all views if id is omitted." },
);
export const ResumeFrame = Type.Object(
  { t: Type.Literal("resume"), id: Type.Optional(SubId) },
  { ...strict, description: "Applies to all views if id is omitted. Each view then sends one snap." },
);
export const UnsubFrame = strictObject({ t: Type.Literal("unsub"), id: SubId });
export const PongFrame = strictObject({ t: Type.Literal("pong"), ts: Type.Optional(Type.Number()) });

const HeartbeatFrame = Type.Object(
  {
    t: Type.Literal("heartbeat"),
    echo: Type.Optional(Type.Number({ description: "is returned with clock_ms, which measures a round trip" })),
  },
  {
    ...strict,
    description:
      "Lets a client tell a dead connection from a slow one. The server sends this frame back at once, and then every " +
      "6 s. From then on it also splits messages above 8,192 characters: each part starts with +, and the last with =.",
  },
);

/** The body of `POST /frames`. The session validates each frame, as on a WebSocket. */
export const FramesBody = strictObject({
  frames: Type.Array(Type.Object({ t: literals(["sub", "produce", "heartbeat"]) }, { additionalProperties: true }), {
    maxItems: WS_LIMITS.subs + 1,
    description: "as in /asyncapi.json. A sub cannot have a group",
  }),
  caller: Type.Optional(
    Type.String({ maxLength: 64, description: "from an earlier welcome; if it has changed, the frames are ignored" }),
  ),
});

/** The union of the types of a table's schemas. */
type StaticOf<Table extends Record<string, TSchema>> = { [Name in keyof Table]: Static<Table[Name]> }[keyof Table];

/** Client frames by `t`. `sub` has four variants. */
export const CLIENT_FRAMES = {
  hello: HelloFrame,
  auth: AuthFrame,
  sub_records: SubRecordsFrame,
  sub_group: SubGroupFrame,
  sub_view: SubViewFrame,
  sub_table: SubTableFrame,
  credit: CreditFrame,
  seek: SeekFrame,
  pause: PauseFrame,
  resume: ResumeFrame,
  unsub: UnsubFrame,
  ack: AckFrame,
  produce: ProduceFrame,
  receive: ReceiveFrame,
  cancel: CancelFrame,
  acknowledge: AcknowledgeFrame,
  pong: PongFrame,
  heartbeat: HeartbeatFrame,
} as const;

export type SubRecordsFrame = Static<typeof SubRecordsFrame>;
export type SubViewFrame = Static<typeof SubViewFrame>;
export type CreditFrame = Static<typeof CreditFrame>;
export type SeekFrame = Static<typeof SeekFrame>;

export type ClientFrame = StaticOf<typeof CLIENT_FRAMES>;

const ExpiresInMs = Type.Optional(
  Type.Integer({ description: "remaining lifetime of the credentials, if they expire" }),
);

export const AuthedFrame = Type.Object({ t: Type.Literal("authed"), expires_in_ms: ExpiresInMs });

export const WelcomeFrame = Type.Object({
  t: Type.Literal("welcome"),
  session: Type.String(),
  /** The serving broker, or null for the gateway. */
  broker: Type.Union([Type.Integer(), Type.Null()]),
  cluster: Type.String(),
  ping_ms: Type.Integer(),
  limits: Type.Object({
    frame: Type.Integer(),
    subs: Type.Integer(),
    partitions: Type.Integer(),
    messages_per_second: Type.Integer(),
  }),
  features: Type.Array(Type.String()),
  caller: Type.String({ description: "an id of the user and, for a page token, its subject" }),
  key_ids: Type.Optional(
    Type.Array(Type.String(), { description: "without a subject: an id of each key and prefix that the token reads" }),
  ),
  subject_key_ids: Type.Optional(Type.Array(Type.String(), { description: "the same for a token with a subject" })),
  expires_in_ms: ExpiresInMs,
});

export const SubbedFrame = Type.Object({
  t: Type.Literal("subbed"),
  id: SubId,
  start: Type.Optional(Cursors),
  end: Type.Optional(Cursors),
  log_start: Type.Optional(Cursors),
  topic_ids: Type.Optional(TopicIds),
  key_ids: Type.Optional(
    Type.Record(Type.String(), Type.Array(Type.String()), {
      description: "by topic, if the filter has no key: an id of each key and prefix to which the token is limited",
    }),
  ),
  hz: Type.Optional(Type.Number()),
  sampled_ms: Type.Optional(Type.Integer({ description: "positions are polled at this interval, not pushed" })),
});

/** A record inside a `records` frame. */
export const WireRecord = Type.Object({
  o: OffsetSchema,
  ts: Type.Number({ description: "milliseconds since 1970" }),
  k: Type.Optional(
    Type.Union([Type.String(), Type.Null()], { description: "key as text; absent: see k_b64; null: no key" }),
  ),
  k_b64: Type.Optional(Type.String({ description: "a key that is not UTF-8" })),
  k_json: DECODED_KEY.json,
  k_window: DECODED_KEY.window,
  k_schema: DECODED_KEY.schema,
  k_schema_fault: DECODED_KEY.fault,
  h: Type.Optional(Type.Array(Type.Array(Type.Union([Type.String(), Type.Null()])))),
  v: Type.Unknown({
    description: "JSON as produced (parse it losslessly), or text or base64 as given by enc; null if tomb is set",
  }),
  enc: Type.Optional(literals(["text", "base64"], { description: "absent: v is JSON" })),
  tomb: Type.Optional(Type.Boolean({ description: "a tombstone: the record has a null value" })),
  size: Type.Optional(
    Type.Integer({ description: "size of the full value in bytes, if v is truncated to the preview" }),
  ),
  ...DECODED_VALUE,
});

export const RecordsFrame = Type.Object({
  t: Type.Literal("records"),
  id: SubId,
  topic: Type.Optional(Type.String({ description: "only if the subscription has several topics" })),
  p: PartitionSchema,
  r: Type.Array(WireRecord),
  next: Type.String({ description: "position after these records in this partition; merge it into your cursor" }),
  hw: OffsetSchema,
  lag: Type.Integer(),
  log_start: Type.Optional(Type.Integer({ description: "the log start offset, unless it is 0" })),
  gen: Type.Optional(Type.Integer()),
});

export const CaughtUpFrame = Type.Object({
  t: Type.Literal("caught_up"),
  id: SubId,
  topic: Type.Optional(Type.String()),
  next: Type.String(),
  gen: Type.Optional(Type.Integer()),
});

const CellSchema = Type.Union([
  Type.String(),
  Type.Number(),
  Type.Boolean(),
  Type.Null(),
  Type.Array(Type.String()),
  Type.Array(Type.Number()),
]);
const RowSchema = Type.Array(CellSchema);

export const SnapFrame = Type.Object({
  t: Type.Literal("snap"),
  id: Type.Optional(SubId),
  seq: Type.Integer(),
  ts: Type.Number(),
  next: Type.String({ description: "event cursor: the state reflects every event up to it" }),
  cols: Type.Array(Type.String()),
  rows: Type.Array(RowSchema),
  info: Type.Optional(Type.Unknown()),
});

export const DeltaFrame = Type.Object({
  t: Type.Literal("delta"),
  id: Type.Optional(SubId),
  seq: Type.Integer(),
  ts: Type.Number(),
  rows: Type.Array(RowSchema, { description: "changed rows only, each in full" }),
  gone: Type.Optional(Type.Array(Type.String(), { description: "keys of removed rows" })),
  info: Type.Optional(Type.Unknown({ description: "the complete info, if it changed" })),
});

export const EventFrame = Type.Object({
  t: Type.Literal("event"),
  id: Type.Optional(SubId),
  seq: Type.Integer(),
  ts: Type.Number(),
  next: Type.String(),
  e: Type.Object({ type: Type.String() }, { additionalProperties: true }),
});

export const GapFrame = Type.Object({
  t: Type.Literal("gap"),
  id: Type.Optional(SubId),
  /** Only in view subscriptions. */
  seq: Type.Optional(Type.Integer()),
  /** Only in record subscriptions. */
  topic: Type.Optional(Type.String()),
  p: Type.Optional(PartitionSchema),
  from: Type.Optional(OffsetSchema),
  to: Type.Optional(OffsetSchema),
  next: Type.Optional(Type.String()),
  topic_id: Type.Optional(Type.String({ description: "with topic_recreated: id of the current topic with this name" })),
  gen: Type.Optional(Type.Integer()),
  reason: literals([
    "retention",
    "truncated",
    "topic_recreated",
    "not_searched",
    "sampled",
    "too_large",
    "expired",
    "slow",
    "restarted",
  ]),
});

export const ClockFrame = Type.Object({
  t: Type.Literal("clock"),
  ts: Type.Number(),
  ages: Type.Record(Type.String(), Type.Number(), {
    description: "milliseconds since the last contact with each node",
  }),
  outage: Type.Optional(Type.Literal(true, { description: "the server cannot confirm the cluster's metadata" })),
});
export const PingFrame = Type.Object({ t: Type.Literal("ping"), ts: Type.Number() });
export const ErrorFrame = Type.Object({ t: Type.Literal("error"), id: Type.Optional(SubId), problem: ProblemSchema });
export const GoodbyeFrame = Type.Object({
  t: Type.Literal("goodbye"),
  reason: Type.String(),
  reconnect_ms: Type.Integer(),
  alt: Type.Array(Type.String()),
});

/** Server frames by `t`. */
export const SERVER_FRAMES = {
  welcome: WelcomeFrame,
  authed: AuthedFrame,
  subbed: SubbedFrame,
  records: RecordsFrame,
  caught_up: CaughtUpFrame,
  availability: AvailabilityFrame,
  progress: ProgressFrame,
  log_start: LogStartFrame,
  assigned: AssignedFrame,
  revoking: RevokingFrame,
  revoked: RevokedFrame,
  acked: AckedFrame,
  produced: ProducedFrame,
  jobs: JobsFrame,
  acknowledged: AcknowledgedFrame,
  table: TableFrame,
  snap: SnapFrame,
  delta: DeltaFrame,
  event: EventFrame,
  gap: GapFrame,
  clock: ClockFrame,
  ping: PingFrame,
  heartbeat: ServerHeartbeatFrame,
  error: ErrorFrame,
  goodbye: GoodbyeFrame,
} as const;

export type WelcomeFrame = Static<typeof WelcomeFrame>;
export type SubbedFrame = Static<typeof SubbedFrame>;
export type CaughtUpFrame = Static<typeof CaughtUpFrame>;
export type SnapFrame = Static<typeof SnapFrame>;
export type DeltaFrame = Static<typeof DeltaFrame>;
export type EventFrame = Omit<Static<typeof EventFrame>, "e"> & { e: LiveEvent };
export type GapFrame = Static<typeof GapFrame>;
export type ErrorFrame = Omit<Static<typeof ErrorFrame>, "problem"> & { problem: Problem };
export type ServerFrame = StaticOf<Omit<typeof SERVER_FRAMES, "event" | "error">> | EventFrame | ErrorFrame;
