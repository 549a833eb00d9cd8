/** Each route declares who may call it from a web page. This table is the independent record of those decisions. */
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { expect, test } from "vitest";
import { liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

/** Expands braces as a shell does. */
function expand(pattern: string): string[] {
  const [group, options] = /\{(.*?)\}/.exec(pattern) ?? [];
  return group ? options!.split(",").flatMap((option) => expand(pattern.replace(group, option))) : [pattern];
}

const CALLERS = [
  ["keys", "key-limited-token"],
  ["page", "page-token"],
  ["origin", "records-only-origin"],
  ["url", "url-token"],
] as const;

const OPEN_ROUTES = [
  ["{GET,POST} /topics/:topic{,/partitions/:partition}/{records,values}", "keys page origin url"],
  ["GET /topics/:topic/partitions/:partition/records/:offset{,/value}", "keys page origin url"],
  ["{GET,PUT,PATCH,DELETE} /topics/:topic/keys/:key", "keys page origin"],
  ["POST /queues/:queue/topic", "page origin"],
  ["GET /live", "keys page origin url"],
  ["{GET /ws,POST /frames,GET /topics}", "keys page origin"],
  ["GET /topics/:topic{,/latest,/search}", "keys page origin"],
  ["POST /topics/:topic/{records/read,values/read,search}", "keys page origin"],
  ["POST /topics/:topic/{decode,encode}", "page origin"],
  ["GET /groups", "page origin"],
  ["GET /groups/:group{,/lag,/offsets,/members,/members/:member/records}", "page origin"],
  ["{POST /groups/:group/members,DELETE /groups/:group/members/:member}", "page origin"],
  ["POST /groups/:group/members/:member/commit", "page origin"],
  ["POST /queues/:queue/{receive,acknowledge}", "page origin"],
  ["POST /queues/:queue/jobs/:receipt/{accept,release,reject,extend,return}", "page origin"],
  ["GET /sql/tables/:name/changes", "page origin url"],
  ["{POST /sql,POST /sql/check,GET /sql/catalog,GET /sql/topics/:topic/columns}", "page"],
  ["{GET /services/:name,GET /sql,POST /sql}/*", "page"],
] as const;

test("exactly the listed routes are open to pages (HS1, HS9, HS11)", async () => {
  const engine = new MemoryEngine();
  const { app } = await serve({ engine, live: liveEndpoints(new LiveCluster({ engine, version: "1", run: "r" })) });
  const declared = (await app.allRoutes()).flatMap(({ method, url, config: { openTo } }) => {
    const callers = CALLERS.flatMap(([name, caller]) => (openTo?.includes(caller) ? name : []));
    return method === "HEAD" || callers.length === 0 ? [] : `${method} ${url}: ${callers.join(" ")}`;
  });
  const listed = OPEN_ROUTES.flatMap(([pattern, callers]) => expand(pattern).map((route) => `${route}: ${callers}`));
  expect(declared.toSorted()).toEqual(listed.toSorted());
});
