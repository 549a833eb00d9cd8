/** Browser sessions and the single-use tickets that open them. They are held in memory, by hash (HA6, HA9). */
import { hash, randomBytes } from "node:crypto";
import { LruMap } from "@vitrine/core";
import type { Login } from "./accounts.ts";

export interface Session {
  readonly login: Login;
  /** Wall clock. */
  readonly expiresMs: number;
  /** Whether the session is still open. A call counts as activity, so an open stream prevents the idle timeout. */
  use(): boolean;
}

interface Entry {
  readonly login: Login;
  readonly expiresMs: number;
  activeUntilMs: number;
}

export const SESSION_MS = 12 * 3_600_000;
export const SESSION_IDLE_MS = 2 * 3_600_000;
/** Beyond these, the oldest entry is dropped. The second limit stops one user from displacing the others. */
const ENTRIES_MAX = 10_000;
export const ENTRIES_PER_USER_MAX = 100;

export class Sessions {
  readonly #sessions = new LruMap<string, Entry>(ENTRIES_MAX);
  /** `expiresMs` is that of the session to be opened. */
  readonly #tickets = new LruMap<string, Entry>(ENTRIES_MAX);

  /** Returns the session's secret, for the cookie. */
  open(login: Login, notAfterMs = Infinity): string {
    const nowMs = Date.now();
    const expiresMs = Math.min(notAfterMs, nowMs + SESSION_MS);
    return add(this.#sessions, { login, expiresMs, activeUntilMs: nowMs + SESSION_IDLE_MS });
  }

  find(secret: string): Session | null {
    const key = keyOf(secret);
    const entry = this.#sessions.get(key);
    if (entry === undefined) return null;
    const use = () => {
      const nowMs = Date.now();
      if (!this.#sessions.has(key) || hasExpired(entry, nowMs)) return false;
      entry.activeUntilMs = nowMs + SESSION_IDLE_MS;
      return true;
    };
    return { login: entry.login, expiresMs: entry.expiresMs, use };
  }

  end(secret: string): void {
    this.#sessions.delete(keyOf(secret));
  }

  /** `notAfterMs` stops a session from extending itself through tickets. */
  issueTicket(login: Login, ttlMs: number, notAfterMs = Infinity): string {
    return add(this.#tickets, { login, expiresMs: notAfterMs, activeUntilMs: Date.now() + ttlMs });
  }

  /** Returns the secret of a new session, or null if the ticket is unknown, used or expired. */
  redeem(ticket: string): string | null {
    const key = keyOf(ticket);
    const entry = this.#tickets.get(key);
    this.#tickets.delete(key);
    return entry === undefined || hasExpired(entry, Date.now()) ? null : this.open(entry.login, entry.expiresMs);
  }
}

function add(entries: Map<string, Entry>, entry: Entry): string {
  const nowMs = Date.now();
  const ofUser: string[] = [];
  for (const [key, other] of entries)
    if (hasExpired(other, nowMs)) entries.delete(key);
    else if (other.login.user === entry.login.user) ofUser.push(key);
  if (ofUser.length >= ENTRIES_PER_USER_MAX) entries.delete(ofUser[0]!);
  const secret = randomBytes(32).toString("base64url");
  entries.set(keyOf(secret), entry);
  return secret;
}

function hasExpired({ expiresMs, activeUntilMs }: Entry, nowMs: number): boolean {
  return nowMs >= Math.min(expiresMs, activeUntilMs);
}

function keyOf(secret: string): string {
  return hash("sha256", secret, "base64url");
}
