import type { ClientFrame } from "@vitrine/api";
import { CLUSTER_RESOURCE } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import { expect, test } from "vitest";
import { frameDenial } from "./frame-permissions.ts";

/** A user who may do everything except the `denied` operations, such as "READ TOPIC orders". */
function userWithout(...denied: string[]): Identity {
  const authorize = (...request: string[]) => ({ isAllowed: !denied.includes(request.join(" ")), acl: null });
  const principal = { type: "User", name: "vera", host: "127.0.0.1" };
  return { principal, method: "password", permissions: { authorize } } as unknown as Identity;
}

const OPERATIONS = ["READ", "WRITE", "DELETE", "DESCRIBE"].flatMap((operation) =>
  ["TOPIC", "GROUP", "CLUSTER"].flatMap((type) =>
    ["orders", "payments", "billing", "jobs", "id", CLUSTER_RESOURCE].map((name) => `${operation} ${type} ${name}`),
  ),
);
const topics = ["orders", "payments"];
const READ_TOPICS = topics.flatMap((topic) => [`READ TOPIC ${topic}`, `DESCRIBE TOPIC ${topic}`]);
const UNRESTRICTED = [
  "hello",
  "auth",
  "pong",
  "heartbeat",
  "credit",
  "seek",
  "pause",
  "resume",
  "unsub",
  "ack",
  "cancel",
];

test.each<[object, string[]]>([
  ...UNRESTRICTED.map((t): [object, string[]] => [{ t }, []]),
  [{ t: "sub", topics }, READ_TOPICS],
  [{ t: "sub", topics, group: "billing" }, ["READ GROUP billing", ...READ_TOPICS]],
  [{ t: "sub", topics, group: "billing", temporary: false }, ["READ GROUP billing", ...READ_TOPICS]],
  [{ t: "sub", topics, group: "jobs", temporary: true }, ["READ GROUP jobs", "DELETE GROUP jobs", ...READ_TOPICS]],
  [{ t: "sub", view: "topic:payments" }, ["DESCRIBE TOPIC payments"]],
  [{ t: "sub", view: "group:billing" }, ["DESCRIBE GROUP billing"]],
  [{ t: "sub", view: "metrics" }, [`DESCRIBE CLUSTER ${CLUSTER_RESOURCE}`]],
  [{ t: "sub", view: "topics" }, []],
  [{ t: "sub", view: "no-such-view" }, []],
  [{ t: "produce", topic: "payments" }, ["WRITE TOPIC payments"]],
  [{ t: "receive", queue: "jobs" }, ["READ GROUP jobs"]],
  [{ t: "acknowledge", queue: "billing" }, ["READ GROUP billing"]],
])("the frame %j requires exactly %j", (fields, required) => {
  const frame = { id: "id", ...fields } as ClientFrame;
  const denying = OPERATIONS.filter((operation) => frameDenial(userWithout(operation), frame) !== null);
  expect(denying.toSorted()).toEqual(required.toSorted());
});

const PAGE: Identity = {
  ...userWithout(),
  method: "page-token",
  recordLimit: {
    grants: [
      { topics: ["orders"], operations: ["READ"], keyLimit: { keys: ["ann"], prefixes: [] } },
      { topics: ["payments"], operations: ["READ"], keyLimit: { keys: [], prefixes: ["bob/"] } },
      { topics, operations: ["WRITE"], keyLimit: { keys: ["cat"], prefixes: [] } },
      { topics: ["news"], operations: ["READ"] },
    ],
  },
};

test.each<[object, string | null]>([
  [{ topics }, null],
  [{ topics, filter: { key: "ann" } }, null],
  [{ topics, filter: { key: "bob/1" } }, null],
  [{ topics, filter: { key_prefix: "bo" } }, null],
  [{ topics: ["orders", "news"], filter: { key: "cat" } }, null],
  [{ topics, filter: { key: "cat" } }, 'limited to the key "ann"'],
  [{ topics: ["payments"], filter: { key: "ann" } }, 'limited to keys that start with "bob/"'],
  [{ topics, group: "billing" }, "cannot use the frame sub_group"],
  [{ view: "topic:orders" }, null],
  [{ view: "group:billing" }, "cannot use the view group"],
])("HA19 a key-limited page token subscribes to %j, with the denial %j", (fields, expected) => {
  const denial = frameDenial(PAGE, { t: "sub", id: "id", ...fields } as ClientFrame);
  if (expected === null) expect(denial).toBeNull();
  else expect(`${denial?.detail} ${denial?.hint}`).toContain(expected);
});
