/**
 * Everything that a page token (HS1 to HS3) or a records-only origin (HS11) may use. A scope alone allows too much:
 * WRITE on a topic also registers its schemas, and READ on a group also resets its offsets or purges its queue.
 */
import { type CLIENT_FRAMES, httpProblem, type Problem, type ViewSpec } from "@vitrine/api";
import { invariant } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { READ_METHODS, routeName } from "./route-name.ts";
import type { Identity } from "./security.ts";

const KSQL_ROUTES = [
  "GET /info",
  "POST /query",
  "POST /query-stream",
  "GET /ws/query",
  "POST /close-query",
  "POST /inserts-stream",
  "POST /ksql",
];

const TABLE_CHANGES = "GET /sql/tables/:name/changes";

/** The SQL service rejects the statements that change its catalog (XC18). */
const SQL_ROUTES = [
  "POST /sql",
  "POST /sql/check",
  "GET /sql/catalog",
  "GET /sql/topics/:topic/columns",
  TABLE_CHANGES,
];

/** HS9: each of these applies `Identity.recordLimit`, or has no access to records. None forwards the request. */
const KEY_LIMITED_ROUTES = [
  "GET /ws",
  "POST /frames",
  "GET /live",
  "GET /topics",
  "GET /topics/:topic",
  "GET /topics/:topic/records",
  "GET /topics/:topic/values",
  "POST /topics/:topic/records/read",
  "POST /topics/:topic/values/read",
  "GET /topics/:topic/partitions/:partition/records",
  "GET /topics/:topic/partitions/:partition/values",
  "POST /topics/:topic/records",
  "POST /topics/:topic/values",
  "GET /topics/:topic/latest",
  "GET /topics/:topic/keys/:key",
  "PUT /topics/:topic/keys/:key",
  "PATCH /topics/:topic/keys/:key",
  "DELETE /topics/:topic/keys/:key",
  "GET /topics/:topic/search",
  "POST /topics/:topic/search",
  "POST /topics/:topic/partitions/:partition/records",
  "POST /topics/:topic/partitions/:partition/values",
  "GET /topics/:topic/partitions/:partition/records/:offset",
  "GET /topics/:topic/partitions/:partition/records/:offset/value",
];

const RECORD_ROUTES = [
  ...KEY_LIMITED_ROUTES,
  "POST /topics/:topic/decode",
  "POST /topics/:topic/encode",
  "GET /groups",
  "GET /groups/:group",
  "GET /groups/:group/lag",
  "GET /groups/:group/offsets",
  "GET /groups/:group/members",
  "POST /groups/:group/members",
  "GET /groups/:group/members/:member/records",
  "POST /groups/:group/members/:member/commit",
  "DELETE /groups/:group/members/:member",
  "POST /queues/:queue/topic",
  "POST /queues/:queue/receive",
  "POST /queues/:queue/acknowledge",
  "POST /queues/:queue/jobs/:receipt/accept",
  "POST /queues/:queue/jobs/:receipt/release",
  "POST /queues/:queue/jobs/:receipt/reject",
  "POST /queues/:queue/jobs/:receipt/extend",
  "POST /queues/:queue/jobs/:receipt/return",
];

/** HS11. Without security, the SQL service would run any statement, so such a page can only watch tables. */
const RECORDS_ONLY_ROUTES: ReadonlySet<string> = new Set([...RECORD_ROUTES, TABLE_CHANGES]);

/** The routes that accept a token in the URL: GET to read records, and POST to write them. */
export const URL_TOKEN_ROUTES: ReadonlySet<string> = new Set([
  ...KEY_LIMITED_ROUTES.filter((route) => /\/(?:records|values|:offset|value)$/.test(route)),
  "GET /live",
  TABLE_CHANGES,
]);

/** By server. Kafka Connect has none. `keyLimited` is the part of `api` that accepts a key-limited token. */
export const PAGE_TOKEN_ROUTES: Readonly<Record<"api" | "keyLimited" | "registry" | "sql", ReadonlySet<string>>> = {
  keyLimited: new Set(KEY_LIMITED_ROUTES),
  api: new Set([
    ...RECORD_ROUTES,
    ...SQL_ROUTES,
    // Proxies: the service applies its own list.
    "GET /services/:name/*",
    "GET /sql/*",
    "POST /sql/*",
  ]),
  registry: new Set([
    "GET /schemas/ids/:id",
    "GET /schemas/ids/:id/schema",
    "GET /schemas/guids/:guid",
    "GET /subjects/:subject/versions",
    "GET /subjects/:subject/versions/:version",
    "GET /subjects/:subject/versions/:version/schema",
  ]),
  sql: new Set([...SQL_ROUTES, ...KSQL_ROUTES, ...KSQL_ROUTES.map((route) => route.replace(" ", " /sql"))]),
};

type LiveFeature = `frame ${keyof typeof CLIENT_FRAMES}` | `view ${ViewSpec["kind"]}`;

const LIVE_FEATURES: ReadonlySet<LiveFeature> = new Set<LiveFeature>([
  "frame hello",
  "frame auth",
  "frame pong",
  "frame heartbeat",
  "frame sub_records",
  "frame sub_group",
  "frame sub_table",
  "frame sub_view",
  "frame credit",
  "frame seek",
  "frame pause",
  "frame resume",
  "frame unsub",
  "frame ack",
  "frame produce",
  "frame receive",
  "frame cancel",
  "frame acknowledge",
  "view clusters",
  "view cluster",
  "view topics",
  "view all-topics",
  "view topic",
  "view partition",
  "view groups",
  "view group",
]);

/** HS9. Groups and queues hand out whole partitions or any job, so they cannot apply a key limit. */
const KEY_LIMITED_FEATURES: ReadonlySet<LiveFeature> = new Set<LiveFeature>([
  "frame hello",
  "frame auth",
  "frame pong",
  "frame heartbeat",
  "frame sub_records",
  "frame sub_view",
  "frame credit",
  "frame seek",
  "frame pause",
  "frame resume",
  "frame unsub",
  "frame produce",
  "view clusters",
  "view topics",
  "view topic",
]);

/** Marks a forwarded request, which no longer has its token. It only removes access, so any sender may set it. */
const FORWARDED_HEADER = "vitrine-page-token";

function hasPageToken({ identity, headers }: FastifyRequest): boolean {
  return identity.method === "page-token" || headers[FORWARDED_HEADER] !== undefined;
}

/** For a request to another process on behalf of this one's caller. */
export function pageTokenHeaders(request: FastifyRequest): Readonly<Record<string, string>> {
  invariant(request.identity.recordLimit === undefined, "a forwarded request would lose its key limit");
  return hasPageToken(request) ? { [FORWARDED_HEADER]: "1" } : {};
}

export function pageTokenRouteDenial(request: FastifyRequest, allowed?: ReadonlySet<string>): Problem | null {
  if (!hasPageToken(request)) return null;
  const route = routeName(request.method, request.routeOptions.url ?? "");
  if (allowed?.has(route) !== true) return notForPages(route);
  return request.identity.recordLimit === undefined || PAGE_TOKEN_ROUTES.keyLimited.has(route)
    ? null
    : notForKeys(route);
}

export function recordsOnlyRouteDenial(request: FastifyRequest): Problem | null {
  if (request.is404) return null;
  const { method, routeOptions } = request;
  if (routeOptions.config.permission === "public" && READ_METHODS.has(method)) return null;
  const route = routeName(method, routeOptions.url ?? "");
  return RECORDS_ONLY_ROUTES.has(route) ? null : notForOrigin(route);
}

export function notForOrigin(feature: string): Problem {
  const detail = `pages from this origin may only read and write records, and cannot use ${feature}`;
  const hint = "send this request from your backend, or allow the origin with --allow-origin admin:ORIGIN";
  return httpProblem({ status: 403, slug: "records-only-origin", title: "Not allowed for this origin", detail, hint });
}

export function pageTokenLiveDenial(identity: Identity, feature: LiveFeature): Problem | null {
  const { method, recordLimit, isRecordsOnly } = identity;
  if (isRecordsOnly && !LIVE_FEATURES.has(feature)) return notForOrigin(`the ${feature}`);
  if (method === "page-token" && !LIVE_FEATURES.has(feature)) return notForPages(`the ${feature}`);
  return recordLimit === undefined || KEY_LIMITED_FEATURES.has(feature) ? null : notForKeys(`the ${feature}`);
}

function notForKeys(feature: string): Problem {
  return {
    ...notForPages(`${feature} if it is limited to keys or has a subject`),
    hint: "read and write the topic directly, or use a token without keys, key_prefixes and subject",
  };
}

function notForPages(feature: string): Problem {
  return httpProblem({
    status: 403,
    slug: "credential-not-allowed",
    title: "Not allowed with these credentials",
    detail: `a page token cannot use ${feature}`,
    hint: "send this request from your backend, with an API token",
  });
}
