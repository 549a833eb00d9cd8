/**
 * Access control: the Host, Origin and Sec-Fetch-Site checks, authorization for process control, and browser security
 * headers. `checkHostAndOrigin` is pure and applies to both requests and WebSocket upgrades. curl sends no browser
 * headers and passes.
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { httpProblem, readOrigin } from "@vitrine/api";
import type { Problem } from "@vitrine/api";

export interface GuardOptions {
  /** Names the cookie: cookies ignore ports, so two clusters on one host need two names. */
  readonly clusterId: string;
  /** Start-up token for process control; null where there is none (brokers). */
  readonly token: string | null;
  /** Host names beside the loopback ones, without port. "*" takes every name (only with `--insecure`). */
  readonly allowedHosts?: readonly string[];
  /** Foreign origins whose pages may call, as `readOrigin` gives them: `http://localhost:5173`. */
  readonly allowedOrigins?: readonly string[];
  /** One-use tickets that are good from the start, for the printed URL. */
  readonly tickets?: readonly string[];
}

const LOOPBACK = new Set(["localhost", "127.0.0.1", "[::1]", "::1"]);

export interface AccessRules {
  readonly hosts: ReadonlySet<string>;
  readonly origins: ReadonlySet<string>;
}

export interface AccessRequest {
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  /** A WebSocket upgrade. */
  readonly upgrade: boolean;
}

/** The names and origins of `options`, in the form that `checkHostAndOrigin` compares. */
export function accessRules(options: Pick<GuardOptions, "allowedHosts" | "allowedOrigins">): AccessRules {
  return {
    hosts: new Set([...LOOPBACK, ...(options.allowedHosts ?? []).map((host) => host.toLowerCase())]),
    origins: new Set((options.allowedOrigins ?? []).map((origin) => origin.toLowerCase())),
  };
}

/** Why a request may not come in, or null. */
export function checkHostAndOrigin(rules: AccessRules, request: AccessRequest): Problem | null {
  const { headers } = request;
  const host = headers.host?.toLowerCase() ?? "";
  if (!rules.hosts.has("*") && !rules.hosts.has(hostName(host)))
    return refusal(
      421,
      "wrong-host",
      "Unknown host",
      `the host ${quote(host)} is not allowed; use localhost, or start the server with --allowed-host NAME (for ` +
        "a standalone broker, set vitrine.http.allowed.hosts)",
    );
  const site = headers["sec-fetch-site"];
  const origin = headers.origin?.toLowerCase();
  const foreign = site === "cross-site" || site === "same-site";
  if (origin !== undefined) {
    if (rules.origins.has(origin)) return null;
    // Behind a proxy that ends TLS only the browser knows that http://name is another origin than https://name.
    if (sameOrigin(origin, host) && !foreign) return null;
    return refusal(
      403,
      "foreign-origin",
      "Origin not allowed",
      `pages from ${quote(origin)} may not call this server; ${wayIn(rules, origin, host)}`,
    );
  }
  if (request.upgrade && site !== undefined)
    return refusal(403, "foreign-origin", "Origin not allowed", "a browser must send Origin with a WebSocket upgrade");
  if (foreign) {
    const navigates =
      (request.method === "GET" || request.method === "HEAD") && headers["sec-fetch-mode"] === "navigate";
    const streams = headers.accept?.includes("text/event-stream") === true;
    if (!navigates || streams || request.upgrade)
      return refusal(
        403,
        "foreign-origin",
        "Origin not allowed",
        "pages from other sites may link to this server but not call it",
      );
  }
  return null;
}

/** What whoever runs the server or the page can do about it. */
function wayIn(rules: AccessRules, origin: string, host: string): string {
  const page = hostName(origin.replace(/^https?:\/\//, ""));
  if (rules.hosts.has(page) && !LOOPBACK.has(page) && page !== hostName(host))
    return `the request has the host ${quote(host)}: a reverse proxy must forward the browser's Host header unchanged`;
  const name = readOrigin(origin);
  if (name === null)
    return "a page opened from a file or in a sandbox has no origin that can be allowed: serve it over HTTP";
  return `start the server with --allow-origin ${name} (for a standalone broker, set vitrine.http.allowed.origins)`;
}

function refusal(status: number, slug: string, title: string, detail: string): Problem {
  return httpProblem({ status, slug, title, detail });
}

/** Keeps control characters of hostile headers out of answers and logs. */
function quote(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}

function hostName(host: string): string {
  if (host.startsWith("[")) return host.slice(0, host.indexOf("]") + 1);
  const colon = host.indexOf(":");
  return colon === -1 ? host : host.slice(0, colon);
}

/** Whatever the scheme: a proxy may speak TLS for us. Browsers leave the scheme's own port out of an origin, proxies may write it into Host. */
function sameOrigin(origin: string, host: string): boolean {
  if (host === "") return false;
  return origin === `http://${host.replace(/:80$/, "")}` || origin === `https://${host.replace(/:443$/, "")}`;
}

/** Whether a request comes from a page that this server sent, or from no page. */
function isOwnPage({ origin, host = "", "sec-fetch-site": site }: IncomingHttpHeaders): boolean {
  if (origin === undefined || site === "same-origin") return true;
  return site !== "cross-site" && site !== "same-site" && sameOrigin(origin.toLowerCase(), host.toLowerCase());
}

/** Whether a page that this server sent made the request: where the browser says nothing of the site, the origin does. */
export function isFromOwnPage(headers: IncomingHttpHeaders): boolean {
  return (headers.origin !== undefined || headers["sec-fetch-site"] !== undefined) && isOwnPage(headers);
}

export interface Guard {
  readonly rules: AccessRules;
  /** The same check for requests and upgrades; null lets it in. */
  check(request: AccessRequest): Problem | null;
  /** Whether the caller showed the start-up token or a session made from a ticket. */
  mayControl(headers: IncomingHttpHeaders): boolean;
  /** The problem for a caller who may not: 401, or 501 where there is no token to show. */
  controlProblem(): Problem;
  /** A one-use ticket that becomes a session; null where there is no token. */
  issueTicket(ttlMs: number): string | null;
  /** Set-Cookie value for a ticket, or null when it is unknown, used or too old. */
  redeem(ticket: string): string | null;
  /** Ends the caller's session; gives the Set-Cookie value that removes the cookie. */
  logout(headers: IncomingHttpHeaders): string;
}

/** Oldest are dropped beyond it; a person has one per browser. */
const SESSIONS_MAX = 1_000;
const TICKETS_MAX = 1_000;

/** The guard of one process: its token, and the sessions and tickets made from it, which end with the process. */
export function createGuard(options: GuardOptions, pathPrefix = ""): Guard {
  const rules = accessRules(options);
  const cookieName = `vitrine_${options.clusterId}`;
  const cookiePath = pathPrefix || "/";
  const sessions = new Set<string>();
  /** Ticket to its deadline on the monotonic clock. */
  const tickets = new Map<string, number>((options.tickets ?? []).map((ticket) => [ticket, Number.POSITIVE_INFINITY]));
  const tokenDigest = options.token === null ? null : digest(options.token);

  // A page on another port of this host brings the cookie along, allowed or not: the console's session is not its own.
  const sessionOf = (headers: IncomingHttpHeaders) =>
    isOwnPage(headers) ? cookieValue(headers.cookie, cookieName) : undefined;

  return {
    rules,
    check: (request) => checkHostAndOrigin(rules, request),
    mayControl(headers) {
      const bearer = /^Bearer +(\S+)$/i.exec(headers.authorization ?? "")?.[1];
      if (bearer !== undefined && tokenDigest !== null && timingSafeEqual(digest(bearer), tokenDigest)) return true;
      const session = sessionOf(headers);
      return session !== undefined && sessions.has(session);
    },
    controlProblem() {
      return httpProblem({
        status: 401,
        slug: "token-needed",
        title: "Start-up token required",
        detail:
          "process control requires the token printed at start-up: -H 'Authorization: Bearer TOKEN'; a browser " +
          "exchanges a ticket for a session, which lasts until the gateway process exits",
        hint: "for a new ticket: curl -X POST -H 'Authorization: Bearer TOKEN' .../v1/tickets, then open /?ticket=TICKET within 30 s",
      });
    },
    issueTicket(ttlMs) {
      if (tokenDigest === null) return null;
      const now = performance.now();
      for (const [ticket, deadline] of tickets)
        if (deadline < now || tickets.size >= TICKETS_MAX) tickets.delete(ticket);
      const ticket = randomBytes(24).toString("base64url");
      tickets.set(ticket, now + ttlMs);
      return ticket;
    },
    redeem(ticket) {
      const deadline = tickets.get(ticket);
      tickets.delete(ticket);
      if (deadline === undefined || deadline < performance.now()) return null;
      const session = randomBytes(32).toString("base64url");
      if (sessions.size >= SESSIONS_MAX) for (const oldest of sessions) if (sessions.delete(oldest)) break;
      sessions.add(session);
      return `${cookieName}=${session}; Path=${cookiePath}; HttpOnly; SameSite=Strict`;
    },
    logout(headers) {
      const session = sessionOf(headers);
      if (session !== undefined) sessions.delete(session);
      return `${cookieName}=; Path=${cookiePath}; HttpOnly; SameSite=Strict; Max-Age=0`;
    },
  };
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}

function cookieValue(header: string | undefined, name: string): string | undefined {
  if (header === undefined) return undefined;
  for (const part of header.split(";")) {
    const eq = part.indexOf("=");
    if (eq !== -1 && part.slice(0, eq).trim() === name) return part.slice(eq + 1).trim();
  }
  return undefined;
}

/** On every answer. Inline styles stay allowed: the console's component libraries inject style elements; scripts never are. */
export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'self'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; connect-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
};
