/** Fields shared by client and server frames: ids, cursors, credits and filters. */
import Type from "typebox";
import type { Static } from "typebox";
import { literals, strictObject } from "../rest/common.ts";
import { SerdeParameters } from "../rest/serdes.ts";

export const strict = { additionalProperties: false } as const;

export const SubId = Type.Union([Type.Integer(), Type.String({ minLength: 1, maxLength: 64 })]);
export type SubId = Static<typeof SubId>;

const CursorText = Type.String({
  maxLength: 65_536,
  description:
    "0:1042@7,1:998@7~dW5kX2 (partition:offset@leaderEpoch, then ~ and a prefix of the topic id), earliest, " +
    "latest, -N, an ISO 8601 time, or a duration before the server's time, such as 15m or 1h",
});
export const From = Type.Union([CursorText, Type.Record(Type.String(), CursorText)]);

const Credit = strictObject({ records: Type.Integer({ minimum: 0 }), bytes: Type.Integer({ minimum: 0 }) });

export const RecordFilter = Type.Object(
  {
    key: Type.Optional(Type.String()),
    key_prefix: Type.Optional(Type.String()),
    header: Type.Optional(strictObject({ name: Type.String(), value: Type.String() })),
  },
  { ...strict, description: "All given conditions must match. Filters save bandwidth; they are not access control." },
);

const ValueFormat = Type.Literal("schema", {
  description: "also decode schemas of other subjects than the topic's, and with `serdes`, numbers and windowed keys",
});

export const Cursors = Type.Union([Type.String(), Type.Record(Type.String(), Type.String())], {
  description: "a cursor; with several topics, an object of cursors by topic",
});

export const TopicIds = Type.Record(Type.String(), Type.String(), {
  description:
    "topic ids by name. Append ~ and the id to a stored cursor to detect that the topic was deleted and recreated",
});

/** How records are delivered, with or without a group. */
export const DeliveryFields = {
  isolation: Type.Optional(literals(["committed", "uncommitted"])),
  credit: Type.Optional(Type.Union([Credit, Type.Literal("auto")])),
  max_wait_ms: Type.Optional(
    Type.Integer({
      minimum: 0,
      maximum: 5_000,
      description:
        "the average interval between messages; by default records are sent at once, unless the server is busy",
    }),
  ),
  preview: Type.Optional(
    Type.Integer({
      minimum: 16,
      maximum: 1_048_576,
      description: "maximum bytes to send per value; longer values are truncated and marked",
    }),
  ),
  value_format: Type.Optional(ValueFormat),
  serdes: Type.Optional(SerdeParameters),
  key_match: Type.Optional(Type.Literal("stored", { deprecated: true, description: "ignored; a 0.6.0 page sends it" })),
  versions: Type.Optional(Type.Boolean({ description: "add `version` to each record that has a key" })),
  progress: Type.Optional(
    Type.Boolean({ description: "send progress and log_start frames, and heartbeats with clock_ms" }),
  ),
};
