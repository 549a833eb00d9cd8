/**
 * The Host, Origin and Sec-Fetch-Site checks, for requests and WebSocket upgrades. They protect against DNS rebinding
 * and cross-site requests. curl sends no browser headers and is accepted.
 */
import type { IncomingHttpHeaders } from "node:http";
import { ADMIN_ORIGIN, httpProblem, readOrigin } from "@vitrine/api";
import type { AllowedHostChanges, Problem } from "@vitrine/api";

export interface AccessOptions {
  /** Host names besides the loopback ones, without a port. "*" accepts every name (only with `--insecure`). */
  readonly allowedHosts?: readonly string[];
  /** Set on a bundle's host: the file whose `AllowedHostChanges` apply to `allowedHosts`. It need not exist yet. */
  readonly allowedHostsFile?: string | undefined;
  /** Other origins whose pages may call, in the form that `readOriginRule` returns: `http://localhost:5173`. */
  readonly allowedOrigins?: readonly string[];
}

const LOOPBACK = new Set(["localhost", "127.0.0.1", "[::1]", "::1"]);
const FLAG_ADVICE =
  "use localhost, or start the server with --allowed-host NAME (for a standalone broker, set vitrine.http.allowed.hosts)";
const BUNDLE_ADVICE =
  "run `vitrine bundle --out BUNDLE --allowed-host NAME`, and copy each host's security directory to it";

interface OriginRule {
  readonly pattern: string;
  readonly isRecordsOnly: boolean;
}

export interface AccessRules {
  readonly hosts: ReadonlySet<string>;
  /** How an operator allows another host name. */
  readonly hostAdvice: string;
  /** HS10: the first match applies. */
  readonly origins: readonly OriginRule[];
}

export interface AccessRequest {
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  /** A WebSocket upgrade. */
  readonly upgrade: boolean;
}

/** The names and origins of `options`, in the form that `checkHostAndOrigin` compares. */
export function accessRules(options: AccessOptions, changes?: AllowedHostChanges): AccessRules {
  const configured = (options.allowedHosts ?? []).map((host) => host.toLowerCase());
  const kept = configured.filter((host) => !changes?.removed.includes(host));
  return {
    hosts: new Set([...LOOPBACK, ...kept, ...(changes?.allowed ?? [])]),
    hostAdvice: options.allowedHostsFile === undefined ? FLAG_ADVICE : BUNDLE_ADVICE,
    origins: (options.allowedOrigins ?? [])
      .map((rule) => {
        const isRecordsOnly = !rule.startsWith(ADMIN_ORIGIN);
        return { pattern: rule.slice(isRecordsOnly ? 0 : ADMIN_ORIGIN.length).toLowerCase(), isRecordsOnly };
      })
      .toSorted((a, b) => fixedLength(b) - fixedLength(a) || Number(a.isRecordsOnly) - Number(b.isRecordsOnly)),
  };
}

const fixedLength = ({ pattern }: OriginRule) => pattern.replace("*", "").length;

export function originRuleFor({ origins }: AccessRules, header: string): OriginRule | undefined {
  const origin = header.toLowerCase();
  return origins.find(({ pattern }) => {
    const [start = "", end] = pattern.split("*");
    if (end === undefined) return origin === pattern;
    const labels = origin.slice(start.length, origin.length - end.length);
    return origin.startsWith(start) && origin.endsWith(end) && /^[\w.-]+$/.test(labels);
  });
}

/** The console is not limited by a pattern that happens to cover this server's own name. */
export function isRecordsOnlyPage(rules: AccessRules, headers: IncomingHttpHeaders): boolean {
  const { origin, host = "" } = headers;
  if (origin === undefined || originRuleFor(rules, origin)?.isRecordsOnly !== true) return false;
  return !(sameOrigin(origin.toLowerCase(), host.toLowerCase()) && isSameOriginOrNoPage(headers));
}

/** Returns the reason to reject a request, or null. */
export function checkHostAndOrigin(rules: AccessRules, request: AccessRequest): Problem | null {
  const { headers } = request;
  const host = headers.host?.toLowerCase() ?? "";
  if (!rules.hosts.has("*") && !rules.hosts.has(hostName(host)))
    return httpProblem("wrong-host", `the host ${quote(host)} is not allowed; ${rules.hostAdvice}`);
  const site = headers["sec-fetch-site"];
  const origin = headers.origin?.toLowerCase();
  const foreign = site === "cross-site" || site === "same-site";
  if (origin !== undefined) {
    if (originRuleFor(rules, origin) !== undefined) return null;
    // Behind a proxy that terminates TLS, only the browser knows that http://name and https://name differ.
    if (sameOrigin(origin, host) && !foreign) return null;
    return httpProblem(
      "foreign-origin",
      `pages from ${quote(origin)} may not call this server; ${originHint(rules, origin, host)}`,
    );
  }
  if (request.upgrade && site !== undefined)
    return httpProblem("foreign-origin", "a browser must send Origin with a WebSocket upgrade");
  if (foreign) {
    const navigates =
      (request.method === "GET" || request.method === "HEAD") && headers["sec-fetch-mode"] === "navigate";
    const streams = headers.accept?.includes("text/event-stream") === true;
    if (!navigates || streams || request.upgrade)
      return httpProblem("foreign-origin", "pages from other sites may link to this server but not call it");
  }
  return null;
}

/** How the operator can fix a rejected origin. */
function originHint(rules: AccessRules, origin: string, host: string): string {
  const page = hostName(origin.replace(/^https?:\/\//, ""));
  if (rules.hosts.has(page) && !LOOPBACK.has(page) && page !== hostName(host))
    return `the request has the host ${quote(host)}: a reverse proxy must forward the browser's Host header unchanged`;
  const name = readOrigin(origin);
  if (name === null)
    return "a page opened from a file or in a sandbox has no origin that can be allowed: serve it over HTTP";
  return `start the server with --allow-origin ${name} (for a standalone broker, set vitrine.http.allowed.origins)`;
}

/** Keeps control characters of hostile headers out of responses and logs. */
function quote(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}

function hostName(host: string): string {
  if (host.startsWith("[")) return host.slice(0, host.indexOf("]") + 1);
  const colon = host.indexOf(":");
  return colon === -1 ? host : host.slice(0, colon);
}

/**
 * Accepts either scheme, because a proxy may terminate TLS. Browsers omit the default port from Origin, but proxies may
 * include it in Host.
 */
function sameOrigin(origin: string, host: string): boolean {
  if (host === "") return false;
  return origin === `http://${host.replace(/:80$/, "")}` || origin === `https://${host.replace(/:443$/, "")}`;
}

/** Whether a request comes from one of this server's pages, or has no Origin. */
export function isSameOriginOrNoPage({ origin, host = "", "sec-fetch-site": site }: IncomingHttpHeaders): boolean {
  if (origin === undefined || site === "same-origin") return true;
  return site !== "cross-site" && site !== "same-site" && sameOrigin(origin.toLowerCase(), host.toLowerCase());
}

/** Whether one of this server's pages made the request. Origin decides if the browser sends no Sec-Fetch-Site. */
export function isFromOwnPage(headers: IncomingHttpHeaders): boolean {
  return (headers.origin !== undefined || headers["sec-fetch-site"] !== undefined) && isSameOriginOrNoPage(headers);
}
