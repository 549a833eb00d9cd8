/** Rechecks the credentials and permissions of everything that stays open, from one timer for the whole process. */
import { httpProblem, type Problem } from "@vitrine/api";
import { type Identity, UNSECURED } from "@vitrine/http-server";

export interface AccessListener {
  /** The credentials expired or were revoked. Nothing is reported afterwards. */
  onInvalid(problem: Problem): void;
  /** Also called at the first check, because the ACLs may have changed since the caller was authorized. */
  onPermissionsChanged(): void;
}

interface Watched {
  readonly identity: Identity;
  readonly listener: AccessListener;
  version: object | null;
}

const CHECK_MS = 1_000;
/** HA23: checking thousands of connections in one turn would delay their records. */
const CHECKS_PER_TURN = 500;

/** Bounded by the limits on connections and group members. */
const watched = new Set<Watched>();
let timer: NodeJS.Timeout | undefined;
let isChecking = false;

/** Returns a function that stops watching. A server without security has no timer. */
export function watchAccess(identity: Identity, listener: AccessListener): () => void {
  if (identity === UNSECURED) return () => {};
  const entry: Watched = { identity, listener, version: null };
  watched.add(entry);
  timer ??= setInterval(checkAll, CHECK_MS).unref();
  return () => void watched.delete(entry);
}

export function hasExpired({ expiresMs }: Identity): boolean {
  return expiresMs !== null && expiresMs <= Date.now();
}

function checkAll(): void {
  // Only a check stops the timer. Otherwise entries that are replaced often would keep restarting it.
  if (watched.size === 0) {
    clearInterval(timer);
    timer = undefined;
  }
  if (!isChecking) checkFrom([...watched], 0);
}

function checkFrom(entries: readonly Watched[], start: number): void {
  const end = start + CHECKS_PER_TURN;
  isChecking = end < entries.length;
  if (isChecking) setImmediate(checkFrom, entries, end);
  for (const entry of entries.slice(start, end)) {
    if (!watched.has(entry)) continue;
    const { identity, listener } = entry;
    if (!identity.isValid()) {
      watched.delete(entry);
      listener.onInvalid(invalidCredentials(identity));
    } else if (entry.version !== identity.permissions.version) {
      entry.version = identity.permissions.version;
      listener.onPermissionsChanged();
    }
  }
}

function invalidCredentials(identity: Identity): Problem {
  const state = hasExpired(identity) ? "expired" : "revoked";
  const detail = `the credentials ${state === "expired" ? "have expired" : "were revoked"}; reconnect with valid ones`;
  return httpProblem(`credentials-${state}`, detail);
}
