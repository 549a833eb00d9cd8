/** What frames to and from the client share: ids, cursors, credits, filters. */
import Type from "typebox";
import type { Static } from "typebox";

export const strict = { additionalProperties: false } as const;

export const SubId = Type.Union([Type.Integer(), Type.String({ minLength: 1, maxLength: 64 })]);
export type SubId = Static<typeof SubId>;

const CursorText = Type.String({
  maxLength: 65_536,
  description:
    "0:1042@7,1:998@7~dW5kX2 (partition:offset@leaderEpoch, then ~ and the beginning of the topic's id), earliest, latest, -N, or a time in ISO 8601",
});
export const From = Type.Union([CursorText, Type.Record(Type.String(), CursorText)]);

export const Credit = Type.Object(
  { records: Type.Integer({ minimum: 0 }), bytes: Type.Integer({ minimum: 0 }) },
  strict,
);

export const RecordFilter = Type.Object(
  {
    key: Type.Optional(Type.String()),
    key_prefix: Type.Optional(Type.String()),
    header: Type.Optional(Type.Object({ name: Type.String(), value: Type.String() }, strict)),
  },
  { ...strict, description: "All that are given must match. A hint that saves bandwidth, not security." },
);

export const ValueFormat = Type.Literal("schema", {
  description:
    "keys and values that name a schema are decoded: v is then JSON, the key comes as k_json, and a filter also matches the decoded key",
});

export const Cursors = Type.Union([Type.String(), Type.Record(Type.String(), Type.String())], {
  description: "a cursor; with several topics an object, topic to cursor",
});

export const TopicIds = Type.Record(Type.String(), Type.String(), {
  description:
    "topic to id. A cursor that you keep notices a topic that was deleted and created again when ~ and the id stand behind it",
});
