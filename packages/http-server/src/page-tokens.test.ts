import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import {
  PAGE_TOKEN_ROUTES,
  pageTokenHeaders,
  pageTokenLiveDenial,
  pageTokenRouteDenial,
  recordsOnlyRouteDenial,
  URL_TOKEN_ROUTES,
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

// keys: a key-limited token; page: another page token; origin: a records-only origin; url: a token in the URL;
// sql and registry: a page token at that service.
test.each([
  ["{GET,POST} /topics/:topic{,/partitions/:partition}/{records,values}", "keys page origin url"],
  ["GET /topics/:topic/partitions/:partition/records/:offset{,/value}", "keys page origin url"],
  ["GET /live", "keys page origin url"],
  ["{GET /ws,POST /frames,HEAD /v1/topics}", "keys page origin"],
  ["GET /topics/:topic{,/latest,/search}", "keys page origin"],
  ["POST /topics/:topic/{records/read,values/read,search}", "keys page origin"],
  ["POST /topics/:topic/{decode,encode}", "page origin"],
  ["GET /groups", "page origin"],
  ["GET /groups/:group{,/lag,/offsets,/members,/members/:member/records}", "page origin"],
  ["{POST /groups/:group/members,DELETE /groups/:group/members/:member}", "page origin"],
  ["POST /groups/:group/members/:member/commit", "page origin"],
  ["POST /queues/:queue/{receive,acknowledge}", "page origin"],
  ["POST /queues/:queue/jobs/:receipt/{accept,release,reject,extend,return}", "page origin"],
  ["GET /sql/tables/:name/changes", "page origin url sql"],
  ["{POST /sql,POST /sql/check,GET /sql/catalog,GET /sql/topics/:topic/columns}", "page sql"],
  ["{GET /services/:name,GET /sql,POST /sql}/*", "page"],
  ["GET {,/sql}/{info,ws/query}", "sql"],
  ["POST {,/sql}/{query,query-stream,close-query,inserts-stream,ksql}", "sql"],
  ["GET /schemas/{ids/:id,ids/:id/schema,guids/:guid}", "registry"],
  ["GET /subjects/:subject/versions{,/:version,/:version/schema}", "registry"],
  ["{PUT,DELETE} /{topics/:topic,topics/:topic/records,groups/:group,queues/:queue}", ""],
  ["POST /{groups/:group/offsets/reset,subjects/:subject/versions,services/:name/*}", ""],
])("%s is open to: %s (HS1, HS9, HS11)", (pattern, expected) => {
  const { api, sql, registry } = PAGE_TOKEN_ROUTES;
  for (const route of expand(pattern)) {
    const denials = {
      keys: pageTokenRouteDenial(requestOf(route, KEY_LIMITED), api),
      page: pageTokenRouteDenial(requestOf(route, PAGE), api),
      origin: recordsOnlyRouteDenial(requestOf(route)),
      url: !URL_TOKEN_ROUTES.has(route),
      sql: pageTokenRouteDenial(requestOf(route, PAGE), sql),
      registry: pageTokenRouteDenial(requestOf(route, PAGE), registry),
    };
    expect(admitted(denials), route).toBe(expected);
  }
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
