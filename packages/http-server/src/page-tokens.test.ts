import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import {
  KEY_LIMITED_PAGES,
  PAGES,
  pageTokenHeaders,
  pageTokenLiveDenial,
  pageTokenRouteDenial,
  recordsOnlyRouteDenial,
} from "./page-tokens.ts";
import { type Identity, UNSECURED } from "./security.ts";

const PAGE: Identity = { ...UNSECURED, method: "page-token" };
const KEY_LIMITED: Identity = { ...PAGE, recordLimit: { grants: [] } };

function requestOf(route: string, identity = UNSECURED, headers = {}, config = {}) {
  const [method, url] = route.split(" ");
  return { method, identity, headers, routeOptions: { url, config }, is404: url === undefined } as FastifyRequest;
}

/** Expands braces as a shell does. */
function expand(pattern: string): string[] {
  const [group, options] = /\{(.*?)\}/.exec(pattern) ?? [];
  return group ? options!.split(",").flatMap((option) => expand(pattern.replace(group, option))) : [pattern];
}

const admitted = (denials: Record<string, unknown>) =>
  Object.keys(denials)
    .filter((name) => !denials[name])
    .join(" ");

test.each([
  [undefined, ""],
  [["page-token"], "page"],
  [PAGES, "page origin"],
  [KEY_LIMITED_PAGES, "keys page origin"],
])("a route with openTo %j is open to: %s (HS1, HS9, HS11)", (openTo, expected) => {
  const denials = {
    keys: pageTokenRouteDenial(requestOf("GET /a", KEY_LIMITED, {}, { openTo })),
    page: pageTokenRouteDenial(requestOf("GET /a", PAGE, {}, { openTo })),
    origin: recordsOnlyRouteDenial(requestOf("GET /a", UNSECURED, {}, { openTo })),
  };
  expect(admitted(denials)).toBe(expected);
});

test.each([
  [
    "frame {hello,auth,pong,heartbeat,sub_records,sub_view,credit,seek,pause,resume,unsub,produce}",
    "keys page origin user",
  ],
  ["view {clusters,topics,topic}", "keys page origin user"],
  ["frame {sub_group,ack,receive,cancel,acknowledge}", "page origin user"],
  ["view {cluster,all-topics,partition,groups,group}", "page origin user"],
  ["view node", "user"],
])("%s is open to: %s (HS2)", (pattern, expected) => {
  for (const feature of expand(pattern)) {
    const [keys, page, origin, user] = [KEY_LIMITED, PAGE, { ...UNSECURED, isRecordsOnly: true }, UNSECURED].map(
      (identity) => pageTokenLiveDenial(identity, feature as "view node"),
    );
    expect(admitted({ keys, page, origin, user }), feature).toBe(expected);
    for (const denial of [keys, page, origin])
      if (denial) expect(denial).toMatchObject({ status: 403, detail: expect.stringContaining(feature) });
  }
});

test("a forwarded request remains that of a page, and one with a key limit cannot be forwarded (HS3, HS9)", () => {
  const forward = (identity: Identity) =>
    pageTokenRouteDenial(requestOf("PUT /a", UNSECURED, pageTokenHeaders(requestOf("PUT /a", identity))));
  expect([forward(UNSECURED), forward(PAGE)]).toMatchObject([null, { type: "/problems/credential-not-allowed" }]);
  expect(() => forward(KEY_LIMITED)).toThrow("key limit");
});

test("a records-only origin may read a public route, and gets the 404 of an unknown path (HS11)", () => {
  const denials = ["GET /session", "POST /session", "POST"].map((route) =>
    recordsOnlyRouteDenial(requestOf(route, UNSECURED, {}, { permission: "public" })),
  );
  expect(denials).toMatchObject([null, { type: "/problems/records-only-origin" }, null]);
});
