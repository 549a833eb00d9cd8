/**
 * Limits failed logins, by address and by user (SPEC.md). An attempt is counted as a failure when it begins and is
 * refunded if it succeeds, so that parallel attempts cannot exceed the limit.
 */

interface Limit {
  /** Failures that are allowed at once. */
  readonly burst: number;
  /** The time after which one more is allowed. */
  readonly refillMs: number;
}

const PER_USER_AND_ADDRESS: Limit = { burst: 10, refillMs: 2_000 };
const PER_ADDRESS: Limit = { burst: 100, refillMs: 200 };
const PER_USER: Limit = { burst: 100, refillMs: 1_000 };

/** Beyond this, the least recently used are forgotten. */
const KEYS_MAX = 20_000;
const USER_CHARACTERS_MAX = 256;

export class LoginLimiter {
  /** For each key, the time at which all its failures have expired. */
  readonly #clearAtMs = new Map<string, number>();
  /** Pairs of user and address that have logged in. */
  readonly #known = new Map<string, true>();

  /** Returns 0 and counts the attempt, or returns how long the caller must wait and counts nothing. */
  begin(user: string, address: string, nowMs: number): number {
    const limits = this.#limitsOf(user, address);
    const debtMs = (key: string) => Math.max(0, (this.#clearAtMs.get(key) ?? nowMs) - nowMs);
    const waitMs = Math.max(0, ...limits.map(([key, { burst, refillMs }]) => debtMs(key) - (burst - 1) * refillMs));
    if (waitMs === 0)
      for (const [key, { refillMs }] of limits) setLatest(this.#clearAtMs, key, nowMs + debtMs(key) + refillMs);
    return waitMs;
  }

  /** Call after `begin` returned 0 and the credentials were correct. */
  succeeded(user: string, address: string): void {
    for (const [key, { refillMs }] of this.#limitsOf(user, address)) {
      const clearAtMs = this.#clearAtMs.get(key);
      if (clearAtMs !== undefined) this.#clearAtMs.set(key, clearAtMs - refillMs);
    }
    setLatest(this.#known, pairKey(user, address), true);
  }

  #limitsOf(user: string, address: string): (readonly [string, Limit])[] {
    const pair = [pairKey(user, address), PER_USER_AND_ADDRESS] as const;
    // Failures of other users or from other addresses must not lock out a client that has logged in before.
    if (this.#known.has(pair[0])) return [pair];
    return [pair, [`address ${address}`, PER_ADDRESS], [`user ${user.slice(0, USER_CHARACTERS_MAX)}`, PER_USER]];
  }
}

function pairKey(user: string, address: string): string {
  return `pair ${address} ${user.slice(0, USER_CHARACTERS_MAX)}`;
}

function setLatest<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > KEYS_MAX) map.delete(map.keys().next().value!);
}
