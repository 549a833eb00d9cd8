/**
 * Limits failed logins, by address and by user (SPEC.md). An attempt is counted as a failure when it begins and is
 * refunded if it succeeds, so that parallel attempts cannot exceed the limit.
 */
import { LruMap } from "@vitrine/core";

interface Limit {
  /** Failures that are allowed at once. */
  readonly burst: number;
  /** The time after which one more is allowed. */
  readonly refillMs: number;
}

const PER_USER_AND_ADDRESS: Limit = { burst: 10, refillMs: 2_000 };
const PER_ADDRESS: Limit = { burst: 100, refillMs: 200 };
const PER_USER: Limit = { burst: 100, refillMs: 1_000 };
/** Replaces PER_USER while a fleet of clients may still have the old password. */
const AFTER_ROTATION: Limit = { burst: 100, refillMs: 50 };

/** About as many as PER_USER allows in a day. */
const ROTATION_FAILURES = 100_000;
const ROTATION_MS = 86_400_000;
/** Below the 30 s that Kafka clients wait for a response. */
const HOLD_MS_MAX = 20_000;

type Limits = readonly (readonly [key: string, Limit])[];

/** `waitMs`: the proof's result must not be revealed. `holdMs`: it may be, after this delay. */
type ProofDecision = { readonly waitMs: number } | { readonly holdMs: number };

/** Beyond this, the least recently used keys are evicted. */
const KEYS_MAX = 20_000;
const USER_CHARACTERS_MAX = 256;

export class LoginLimiter {
  /** For each key, the time at which all its failures have expired. */
  readonly #clearAtMs = new LruMap<string, number>(KEYS_MAX);
  /** Pairs of user and address that have logged in. */
  readonly #known = new LruMap<string, true>(KEYS_MAX);
  /** Passwords that have been counted as a failure, by `repeatKey`. */
  readonly #counted = new LruMap<string, true>(KEYS_MAX);
  readonly #rotations = new LruMap<string, { readonly untilMs: number; failuresLeft: number }>(KEYS_MAX);

  /**
   * Returns 0 and counts the attempt, or returns how long the caller must wait and counts nothing. `passwordId` is a
   * keyed hash of the user, the presented password and the stored credential.
   */
  begin(user: string, address: string, nowMs: number, passwordId = ""): number {
    const repeat = repeatKey(address, passwordId);
    // A repeat is not a guess, but verifying it still costs CPU time or a connection (AC22).
    const limits: Limits = this.#counted.has(repeat)
      ? [
          [repeat, PER_USER_AND_ADDRESS],
          [`repeats ${address}`, PER_ADDRESS],
        ]
      : this.#limitsOf(user, address);
    const waitMs = this.#waitMs(limits, nowMs);
    if (waitMs === 0) this.#count(limits, nowMs);
    return waitMs;
  }

  /** Call after `begin` returned 0 and the credentials were correct. */
  succeeded(user: string, address: string, passwordId = ""): void {
    const wasRepeat = this.#counted.delete(repeatKey(address, passwordId));
    for (const [key, { refillMs }] of wasRepeat ? [] : this.#limitsOf(user, address)) {
      const clearAtMs = this.#clearAtMs.get(key);
      if (clearAtMs !== undefined) this.#clearAtMs.set(key, clearAtMs - refillMs);
    }
    this.#known.set(pairKey(user, address), true);
  }

  /** Call after `begin` returned 0 and the password was not accepted. */
  failed(address: string, passwordId: string): void {
    this.#counted.set(repeatKey(address, passwordId), true);
  }

  /** Decides on a SCRAM proof. Wrong proofs all differ, so an old password is indistinguishable from a guess (AC23). */
  proof(user: string, address: string, isCorrect: boolean, nowMs: number): ProofDecision {
    const rotation = this.#rotations.get(userKey(user));
    const allowance = [`rotation ${userKey(user)}`, AFTER_ROTATION] as const;
    const isAllowed =
      rotation !== undefined &&
      rotation.failuresLeft > 0 &&
      nowMs < rotation.untilMs &&
      this.#waitMs([allowance], nowMs) <= HOLD_MS_MAX;
    // AC24: the limits of an address stay, or a password change would let one guesser try many times as fast.
    const limits: Limits = this.#limitsOf(user, address).map(([key, limit]) =>
      isAllowed && limit === PER_USER ? allowance : [`proof ${key}`, limit],
    );
    const holdMs = this.#waitMs(limits, nowMs);
    if (holdMs > HOLD_MS_MAX) return { waitMs: holdMs - HOLD_MS_MAX };
    if (isCorrect) {
      this.#known.set(pairKey(user, address), true);
      return { holdMs: 0 };
    }
    if (isAllowed && limits.includes(allowance)) rotation.failuresLeft--;
    this.#count(limits, nowMs);
    return { holdMs };
  }

  /** Call when a user's SCRAM credential was replaced or deleted (AC24). */
  passwordChanged(user: string, nowMs: number): void {
    this.#rotations.set(userKey(user), { untilMs: nowMs + ROTATION_MS, failuresLeft: ROTATION_FAILURES });
  }

  #debtMs(key: string, nowMs: number): number {
    return Math.max(0, (this.#clearAtMs.get(key) ?? nowMs) - nowMs);
  }

  #waitMs(limits: Limits, nowMs: number): number {
    return Math.max(
      0,
      ...limits.map(([key, { burst, refillMs }]) => this.#debtMs(key, nowMs) - (burst - 1) * refillMs),
    );
  }

  #count(limits: Limits, nowMs: number): void {
    for (const [key, { refillMs }] of limits) this.#clearAtMs.set(key, nowMs + this.#debtMs(key, nowMs) + refillMs);
  }

  #limitsOf(user: string, address: string): Limits {
    const pair = [pairKey(user, address), PER_USER_AND_ADDRESS] as const;
    // Failures of other users or from other addresses must not lock out a client that has logged in before.
    if (this.#known.has(pair[0])) return [pair];
    return [pair, [`address ${address}`, PER_ADDRESS], [userKey(user), PER_USER]];
  }
}

const userKey = (user: string) => `user ${user.slice(0, USER_CHARACTERS_MAX)}`;
const pairKey = (user: string, address: string) => `pair ${address} ${userKey(user)}`;
const repeatKey = (address: string, passwordId: string) => `repeat ${address} ${passwordId}`;
