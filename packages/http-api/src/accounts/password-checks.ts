/** Verifies passwords at a bounded cost: with a cache, a queue and a limit on failures (HA3 to HA5). */
import { createHmac, randomBytes } from "node:crypto";
import { LruMap } from "@vitrine/core";
import type { Unauthenticated } from "@vitrine/http-server";
import type { LoginLimiter } from "@vitrine/security";
import type { Accounts, Login } from "./accounts.ts";
import type { FailureLog } from "./failure-log.ts";
import { NOT_LOADED, tooManyFailures, unavailable, WRONG_PASSWORD } from "./rejections.ts";

export interface PasswordAttempt {
  readonly user: string;
  readonly password: string;
  readonly address: string;
  /** The socket, compared by identity. */
  readonly connection: object;
}

type Result = Login | Unauthenticated;

const CACHE_MS = 60_000;
const CACHED_MAX = 10_000;
const PENDING_MAX = 200;
const BUSY = unavailable("too many passwords are waiting to be verified; retry");

export class PasswordChecks {
  readonly #accounts: Accounts;
  readonly #limiter: LoginLimiter;
  readonly #logFailure: FailureLog;
  readonly #hmacKey = randomBytes(32);
  /** Correct passwords by their HMAC. */
  readonly #cache = new LruMap<string, { readonly login: Login; readonly untilMs: number }>(CACHED_MAX);
  /** The HMAC of a connection's last password, if that was correct. */
  readonly #lastCorrect = new WeakMap<object, string>();
  /** Checks that are running or waiting, by address and HMAC. */
  readonly #pending = new Map<string, Promise<Result>>();
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(accounts: Accounts, limiter: LoginLimiter, logFailure: FailureLog) {
    this.#accounts = accounts;
    this.#limiter = limiter;
    this.#logFailure = logFailure;
  }

  /** Never rejects. A cached password needs no promise. */
  check(attempt: PasswordAttempt): Result | Promise<Result> {
    if (!this.#accounts.isLoaded()) return NOT_LOADED;
    const { user, password, address, connection } = attempt;
    const key = createHmac("sha256", this.#hmacKey).update(`${user.length}:${user}${password}`).digest("base64");
    const isRepeated = this.#lastCorrect.get(connection) === key;
    // A proxy sends many callers' guesses over one connection, so any other password ends the exemption.
    if (!isRepeated) this.#lastCorrect.delete(connection);
    const remember = (result: Result) => {
      if (!("problem" in result)) this.#lastCorrect.set(connection, key);
      else if (result === WRONG_PASSWORD) this.#lastCorrect.delete(connection);
      return result;
    };
    const pendingKey = `${address} ${key}`;
    const shared = this.#pending.get(pendingKey);
    if (shared !== undefined) return shared.then(remember);
    const cached = this.#cached(key);
    // Clients may have been given the new password before it was set.
    const passwordId = isRepeated ? "" : `${key} ${this.#accounts.fingerprintOf(user)}`;
    // The limit applies before the cache does. Otherwise a blocked caller could test guesses against the cache.
    if (!isRepeated) {
      const waitMs = this.#limiter.begin(user, address, performance.now(), passwordId);
      if (waitMs > 0) return tooManyFailures(waitMs);
    }
    const finish = (result: Result) => {
      if (isRepeated) return remember(result);
      if ("problem" in result) this.#limiter.failed(address, passwordId);
      else this.#limiter.succeeded(user, address, passwordId);
      return remember(result);
    };
    if (cached !== null) return finish(cached);
    if (this.#pending.size >= PENDING_MAX) return BUSY;
    const pending = this.#verify(attempt, key).then((result) => {
      this.#pending.delete(pendingKey);
      return finish(result);
    });
    this.#pending.set(pendingKey, pending);
    return pending;
  }

  #cached(key: string): Login | null {
    const entry = this.#cache.get(key);
    if (entry === undefined) return null;
    const { login, untilMs } = entry;
    if (performance.now() < untilMs && this.#accounts.fingerprintOf(login.user) === login.fingerprint) return login;
    this.#cache.delete(key);
    return null;
  }

  async #verify({ user, password, address }: PasswordAttempt, key: string): Promise<Result> {
    if (this.#running < (this.#accounts.concurrentChecksMax ?? 2)) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      const fingerprint = await this.#accounts.verifyPassword(user, password);
      const current = this.#accounts.fingerprintOf(user);
      if (fingerprint === null || fingerprint !== current) {
        // An unknown name is not logged, because it may be a password that was typed into the wrong field.
        this.#logFailure(current === null ? "wrong user name or password" : `wrong password for ${user}`, address);
        return WRONG_PASSWORD;
      }
      const login = { user, fingerprint };
      this.#cache.set(key, { login, untilMs: performance.now() + CACHE_MS });
      return login;
    } catch (error) {
      this.#logFailure(`the password cannot be verified: ${String(error)}`, address);
      return unavailable("the password cannot be verified now; retry, and see the server's log");
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
