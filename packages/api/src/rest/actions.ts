/** Bodies of /actions, the audit log. */
import { ACTION_TYPES } from "@vitrine/core";
import Type from "typebox";
import type { Static } from "typebox";
import { Nullable, PageSchema } from "./common.ts";

export const ActionChangeRow = Type.Object({
  of: Type.String({ description: "resource type: topic, cluster, broker, group, user, quota, process ..." }),
  name: Type.String(),
  field: Type.String({ description: "the setting or other property that changed" }),
  before: Type.Union([Type.String(), Type.Null()], {
    description: "null: no previous value, or the default for a setting",
  }),
  after: Nullable(Type.String()),
  topic: Type.Optional(Type.String({ description: "the topic of a SQL stream, table or query" })),
  is_cut: Type.Boolean({ description: "the values are secret, or too long to store in full" }),
});
export type ActionChangeRow = Static<typeof ActionChangeRow>;

export const ActionRow = Type.Object({
  id: Type.Integer({ description: "increases over time" }),
  time_ms: Type.Integer({ description: "milliseconds since 1970" }),
  action: Type.String({ description: ACTION_TYPES.join(", ") }),
  principal: Type.String(),
  via: Type.String({ description: "kafka, http or console" }),
  address: Nullable(Type.String()),
  software: Type.Union([Type.String(), Type.Null()], { description: "software name reported by the client" }),
  changes: Type.Array(ActionChangeRow),
  more: Type.Integer({ description: "number of further changes in this action that were not stored" }),
});
export type ActionRow = Static<typeof ActionRow>;
export const ActionList = PageSchema(ActionRow);
export type ActionList = Static<typeof ActionList>;
