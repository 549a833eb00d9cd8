/** How a topic's keys and values are serialized, where their bytes do not show it. */
import Type, { type Static } from "typebox";
import { KEY_WINDOWS, SERDE_NAMES } from "../records/serdes.ts";
import { literals, strictObject } from "./common.ts";

const fields = { key: literals(SERDE_NAMES), window: literals(KEY_WINDOWS), value: literals(SERDE_NAMES) };

/** Response of `GET /topics/{topic}/serdes`. */
export const TopicSerdes = Type.Object(fields);
export type TopicSerdes = Static<typeof TopicSerdes>;

export const RequestedSerdes = strictObject({
  key: Type.Optional(fields.key),
  window: Type.Optional(fields.window),
  value: Type.Optional(fields.value),
});
