/** The permission of each client frame. A new frame type does not compile without an entry. */
import { type CLIENT_FRAMES, type ClientFrame, parseView, type Problem, type SubRecordsFrame } from "@vitrine/api";
import { denialOf, type Identity, pageTokenLiveDenial } from "@vitrine/http-server";
import type { Static } from "typebox";
import { keyFilterDenial, keyLimitOf } from "../../access/key-limit.ts";
import { topicsDenial } from "../../access/permissions.ts";
import { viewDenial } from "../../live/view-permissions.ts";

type FrameName = keyof typeof CLIENT_FRAMES;

interface FramePermission<Frame> {
  /** For the API description. */
  readonly text: string;
  /** For a `sub` or `receive` frame, this is checked again whenever the permissions change. */
  denial(identity: Identity, frame: Frame): Problem | null;
}

const CONNECTION = { text: "any authenticated caller", denial: () => null };
const SUBSCRIPTION = { text: "that of the subscription on this connection that it refers to", denial: () => null };
const QUEUE: FramePermission<{ readonly queue: string }> = {
  text: "READ on the queue's group; the brokers also check READ on its topics",
  denial: (identity, { queue }) => denialOf(identity, "READ", "GROUP", queue),
};

export const FRAME_PERMISSIONS: {
  readonly [Name in FrameName]: FramePermission<Static<(typeof CLIENT_FRAMES)[Name]>>;
} = {
  hello: CONNECTION,
  auth: { text: "a valid token with the user and scope of the connection", denial: () => null },
  pong: CONNECTION,
  heartbeat: CONNECTION,
  sub_records: {
    text: "READ on each topic; a key-limited page token receives only its keys",
    denial: (identity, { topics, filter }) =>
      topicsDenial(identity, "READ", topics) ?? filterDenial(identity, topics, filter),
  },
  sub_group: {
    text: "READ on the group and on each topic, and DELETE on a temporary group",
    denial: (identity, { group, topics, temporary }) =>
      denialOf(identity, "READ", "GROUP", group) ??
      topicsDenial(identity, "READ", topics) ??
      (temporary === true ? denialOf(identity, "DELETE", "GROUP", group) : null),
  },
  sub_view: {
    text:
      "DESCRIBE on the view's topic or group, or on the cluster for metrics, quorum, clients and client-metrics; " +
      "the other views include only what the caller may DESCRIBE",
    denial(identity, frame) {
      const view = parseView(frame.view);
      return view && viewDenial(identity, view);
    },
  },
  sub_table: { text: "READ on the table's topic, which the SQL service checks", denial: () => null },
  credit: SUBSCRIPTION,
  seek: SUBSCRIPTION,
  pause: SUBSCRIPTION,
  resume: SUBSCRIPTION,
  unsub: SUBSCRIPTION,
  ack: SUBSCRIPTION,
  produce: { text: "WRITE on the topic", denial: (identity, { topic }) => denialOf(identity, "WRITE", "TOPIC", topic) },
  receive: QUEUE,
  cancel: CONNECTION,
  acknowledge: QUEUE,
};

/** A filter only has to match the token's keys in one of the topics. */
function filterDenial(identity: Identity, topics: readonly string[], filter: SubRecordsFrame["filter"]) {
  const denials = topics.map((topic) => keyFilterDenial(keyLimitOf(identity, "READ", topic), filter));
  return denials.includes(null) ? null : denials[0]!;
}

/** null if the caller may send the frame. */
export function frameDenial(identity: Identity, frame: ClientFrame): Problem | null {
  const name = frame.t === "sub" ? subSchemaName(frame) : frame.t;
  const denial = pageTokenLiveDenial(identity, `frame ${name}`);
  return denial ?? (FRAME_PERMISSIONS[name] as FramePermission<ClientFrame>).denial(identity, frame);
}

export function subSchemaName(frame: object): Extract<FrameName, `sub_${string}`> {
  if ("view" in frame) return "sub_view";
  if ("table" in frame) return "sub_table";
  return "group" in frame ? "sub_group" : "sub_records";
}
