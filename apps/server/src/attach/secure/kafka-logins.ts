/** The logins of one attached cluster, one for each set of credentials. Bounded, and evicted when idle. */
import { errorMessageOf, type Principal } from "@vitrine/core";
import { KafkaLogin, type LoginFailure, type LoginTarget, type UserCredentials } from "./kafka-login.ts";

type Result = KafkaLogin | LoginFailure;

/** Each one polls metadata and has a few connections to every broker. */
export const LOGINS_MAX = 100;
/** A user can have many tokens, and must not displace other users with them. */
export const LOGINS_PER_USER_MAX = 10;
const IDLE_MS = 60_000;
/** At the limit, a login that has been idle for this long is evicted for a new one. */
const DISPLACEABLE_MS = 5_000;
const SWEEP_MS = 10_000;

const EVICTED: LoginFailure = { failure: "unavailable", reason: "the user's connections were closed" };
const BUSY: LoginFailure = { failure: "unavailable", reason: "too many logins are in progress" };
const FULL: LoginFailure = { failure: "unavailable", reason: `the limit of ${LOGINS_MAX} active logins is reached` };

export class KafkaLogins {
  readonly #target: LoginTarget;
  /** Both by fingerprint. */
  readonly #open = new Map<string, KafkaLogin>();
  readonly #opening = new Map<string, Promise<Result>>();
  readonly #byId = new Map<string, KafkaLogin>();
  readonly #sweeper = setInterval(() => this.#sweep(), SWEEP_MS).unref();
  #isClosed = false;

  constructor(target: LoginTarget) {
    this.#target = target;
  }

  of({ loginId = "" }: Principal): KafkaLogin | undefined {
    return this.#byId.get(loginId);
  }

  find(fingerprint: string): KafkaLogin | undefined {
    return this.#open.get(fingerprint);
  }

  /** Whether a login with these credentials is open or being opened. */
  has(fingerprint: string): boolean {
    return this.#open.has(fingerprint) || this.#opening.has(fingerprint);
  }

  /** The most recently used one. */
  latest(): KafkaLogin | undefined {
    return this.#byLastUse().at(-1);
  }

  latestOf(user: string): KafkaLogin | undefined {
    return this.#byLastUse().findLast(({ credentials }) => credentials.user === user);
  }

  /** Logs in unless a login with these credentials is open. Needs no promise for a recently verified one. */
  admit(credentials: UserCredentials): Result | Promise<Result> {
    const { fingerprint } = credentials;
    const open = this.#open.get(fingerprint);
    if (open !== undefined) return admitted(open);
    const shared = this.#opening.get(fingerprint);
    if (shared !== undefined) return shared;
    // The caller limits concurrent password checks. Forged tokens must leave room for them.
    if (this.#opening.size >= (credentials.expiresMs === null ? LOGINS_MAX : LOGINS_MAX / 2)) return BUSY;
    const opening = this.#logIn(credentials).finally(() => this.#opening.delete(fingerprint));
    this.#opening.set(fingerprint, opening);
    return opening;
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#sweeper);
    for (const login of this.#open.values()) login.close(EVICTED);
  }

  async #logIn(credentials: UserCredentials): Promise<Result> {
    const { fingerprint } = credentials;
    const failure = await this.#target.check(credentials, null);
    if (failure !== null) return failure;
    let login: KafkaLogin;
    try {
      const engine = await this.#target.connect(credentials, () => login.use());
      login = new KafkaLogin(credentials, engine, this.#target);
    } catch (error) {
      return { failure: "unavailable", reason: errorMessageOf(error) };
    }
    if (this.#isClosed || !this.#makeRoom(credentials.user)) {
      login.close(FULL);
      return FULL;
    }
    this.#open.set(fingerprint, login);
    this.#byId.set(login.principal.loginId, login);
    login.onClose(() => {
      this.#open.delete(fingerprint);
      this.#byId.delete(login.principal.loginId);
    });
    return admitted(login);
  }

  #makeRoom(user: string): boolean {
    const all = this.#byLastUse();
    const own = all.filter(({ credentials }) => credentials.user === user);
    if (own.length >= LOGINS_PER_USER_MAX) own[0]!.close(EVICTED);
    if (this.#open.size >= LOGINS_MAX && performance.now() - all[0]!.usedMs >= DISPLACEABLE_MS) all[0]!.close(EVICTED);
    return this.#open.size < LOGINS_MAX;
  }

  #byLastUse(): KafkaLogin[] {
    return [...this.#open.values()].toSorted((a, b) => a.usedMs - b.usedMs);
  }

  #sweep(): void {
    for (const login of this.#open.values()) if (performance.now() - login.usedMs >= IDLE_MS) login.close(EVICTED);
  }
}

export function admitted(login: KafkaLogin): Result | Promise<Result> {
  const failure = login.admit();
  return failure instanceof Promise ? failure.then((resolved) => resolved ?? login) : (failure ?? login);
}
