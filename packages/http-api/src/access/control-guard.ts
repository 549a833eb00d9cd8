/**
 * Authorization for process control: the start-up token, and the tickets and console sessions derived from it. A server
 * that authenticates its callers uses only the token; its tickets and sessions belong to users.
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { httpProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { type AccessOptions, cookieValue, isSameOriginOrNoPage } from "@vitrine/http-server";

export interface GuardOptions extends AccessOptions {
  /** Names the cookie: cookies ignore ports, so two clusters on one host need two names. */
  readonly clusterId: string;
  /** Start-up token for process control; null where there is none (brokers). */
  readonly token: string | null;
  /** Single-use tickets that are valid from start-up, for the printed URL. */
  readonly tickets?: readonly string[];
}

export interface ControlGuard {
  /** Whether the caller presented the start-up token or a session made from a ticket. */
  mayControl(headers: IncomingHttpHeaders): boolean;
  /** The 401 problem for a caller without either. */
  controlProblem(): Problem;
  /** A single-use ticket that can be exchanged for a session; null if there is no token. */
  issueTicket(ttlMs: number): string | null;
  /** Set-Cookie value for a ticket, or null when it is unknown, used or too old. */
  redeem(ticket: string): string | null;
  /** Ends the caller's session; returns the Set-Cookie value that removes the cookie. */
  logout(headers: IncomingHttpHeaders): string;
}

/** Beyond this, the oldest are dropped. A user has one session per browser. */
const SESSIONS_MAX = 1_000;
const TICKETS_MAX = 1_000;

/** Sessions and tickets are held in memory and end with the process. */
export function createControlGuard(options: GuardOptions, pathPrefix = ""): ControlGuard {
  const cookieName = `vitrine_${options.clusterId}`;
  const cookiePath = pathPrefix || "/";
  const sessions = new Set<string>();
  /** Expiry times by ticket, on the monotonic clock. */
  const tickets = new Map<string, number>((options.tickets ?? []).map((ticket) => [ticket, Number.POSITIVE_INFINITY]));
  const tokenDigest = options.token === null ? null : digest(options.token);

  // A page on another port of this host also sends the cookie, but must not use the console's session.
  const sessionOf = (headers: IncomingHttpHeaders) =>
    isSameOriginOrNoPage(headers) ? cookieValue(headers.cookie, cookieName) : undefined;

  return {
    mayControl(headers) {
      const bearer = /^Bearer +(\S+)$/i.exec(headers.authorization ?? "")?.[1];
      if (bearer !== undefined && tokenDigest !== null && timingSafeEqual(digest(bearer), tokenDigest)) return true;
      const session = sessionOf(headers);
      return session !== undefined && sessions.has(session);
    },
    controlProblem() {
      return httpProblem(
        "token-needed",
        "process control requires the token printed at start-up: -H 'Authorization: Bearer TOKEN'; a browser " +
          "exchanges a ticket for a session, which lasts until the gateway process exits",
        { hint: "to sign in a browser, run vitrine open, or POST /v1/tickets with the token and open /?ticket=TICKET" },
      );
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
