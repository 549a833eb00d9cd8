/** How a topic's keys and values are serialized, where their bytes do not show it. */
import Type, { type Static } from "typebox";
import { KEY_WINDOWS, SERDE_NAMES } from "../records/serdes.ts";
import { literals, strictObject } from "./common.ts";

/** The query parameters, a subscription's `serdes`, and the response of `GET /topics/{topic}/serdes`. */
export const SerdeParameters = strictObject({
  key_serde: Type.Optional(literals(SERDE_NAMES)),
  key_window: Type.Optional(literals(KEY_WINDOWS)),
  value_serde: Type.Optional(literals(SERDE_NAMES)),
});
export type SerdeParameters = Static<typeof SerdeParameters>;
