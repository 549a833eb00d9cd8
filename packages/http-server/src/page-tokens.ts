/**
 * What a page token (HS1 to HS3) or a records-only origin (HS11) may use. A scope alone allows too much:
 * WRITE on a topic also registers its schemas, and READ on a group also resets its offsets or purges its queue.
 */
import { type CLIENT_FRAMES, httpProblem, type Problem, type ViewSpec } from "@vitrine/api";
import { invariant } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { READ_METHODS, routeName } from "./route-name.ts";
import type { Identity } from "./security.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** The callers in web pages that may use the route. By default, none may. */
    readonly openTo?: readonly PageCaller[];
  }
}

/**
 * A `key-limited-token` is a page token with keys or a subject. A route that is open to it must apply
 * `Identity.recordLimit`, or have no access to records, and must not forward the request (HS9). A `url-token` is in the
 * query: GET reads records with it, and POST writes them.
 */
type PageCaller = "page-token" | "key-limited-token" | "url-token" | "records-only-origin";

/** For routes that handle records or jobs. Each of the next two lists includes the one before it. */
export const PAGES: readonly PageCaller[] = ["page-token", "records-only-origin"];
export const KEY_LIMITED_PAGES: readonly PageCaller[] = [...PAGES, "key-limited-token"];
export const URL_TOKEN_PAGES: readonly PageCaller[] = [...KEY_LIMITED_PAGES, "url-token"];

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

export function pageTokenRouteDenial(request: FastifyRequest): Problem | null {
  if (!hasPageToken(request)) return null;
  const route = routeName(request.method, request.routeOptions.url ?? "");
  const { openTo = [] } = request.routeOptions.config;
  if (!openTo.includes("page-token")) return notForPages(route);
  return request.identity.recordLimit === undefined || openTo.includes("key-limited-token") ? null : notForKeys(route);
}

export function recordsOnlyRouteDenial(request: FastifyRequest): Problem | null {
  if (request.is404) return null;
  const { method, routeOptions } = request;
  if (routeOptions.config.permission === "public" && READ_METHODS.has(method)) return null;
  const route = routeName(method, routeOptions.url ?? "");
  return routeOptions.config.openTo?.includes("records-only-origin") ? null : notForOrigin(route);
}

export function notForOrigin(feature: string): Problem {
  const detail = `pages from this origin may only read and write records, and cannot use ${feature}`;
  const hint = "send this request from your backend, or allow the origin with --allow-origin admin:ORIGIN";
  return httpProblem("records-only-origin", detail, { hint });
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
  return httpProblem("credential-not-allowed", `a page token cannot use ${feature}`, {
    hint: "send this request from your backend, with an API token",
  });
}
