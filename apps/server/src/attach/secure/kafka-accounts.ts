/** The users of an attached cluster, whose passwords and tokens only that cluster can verify. */
import { createHmac, randomBytes } from "node:crypto";
import type { Principal } from "@vitrine/core";
import { unverifiedClaims } from "@vitrine/kafka-client/network-engine";
import type { Accounts } from "@vitrine/http-api/security";
import { SIGNED_OUT } from "@vitrine/http-server";
import type { PasswordMechanism } from "@vitrine/kafka-connections";
import type { Permissions } from "@vitrine/security";
import type { KafkaLogin, LoginFailure, UserCredentials } from "./kafka-login.ts";
import type { KafkaLogins } from "./kafka-logins.ts";

/** Beyond this, the sessions of the user who signed in first end. */
const USERS_MAX = 10_000;
/** Longer than a session, which is the only reason to hold a password after its login was evicted. */
const PASSWORD_MS = 13 * 3_600_000;

export class KafkaAccounts implements Accounts {
  /** A check mostly waits for the network. */
  readonly concurrentChecksMax = 16;
  readonly #logins: KafkaLogins;
  readonly #mechanism: PasswordMechanism;
  readonly #hmacKey = randomBytes(32);
  /** Each user's last accepted password, oldest first. */
  readonly #passwords = new Map<string, { readonly credentials: UserCredentials; readonly untilMs: number }>();
  readonly #watched = new WeakSet<KafkaLogin>();

  constructor(logins: KafkaLogins, mechanism: PasswordMechanism) {
    this.#logins = logins;
    this.#mechanism = mechanism;
  }

  isLoaded(): boolean {
    return true;
  }

  async verifyPassword(user: string, password: string): Promise<string | null> {
    // PLAIN separates its fields with NUL.
    if (password === "" || `${user}${password}`.includes("\0")) return null;
    const fingerprint = this.#fingerprint("password", user, password);
    const sasl = { mechanism: this.#mechanism, user, secret: password };
    const credentials = { user, fingerprint, sasl, expiresMs: null };
    const result = await this.#logins.admit(credentials);
    if ("failure" in result) {
      if (result.failure === "rejected") return null;
      throw new Error(result.reason);
    }
    this.#remember(credentials);
    this.#watch(result);
    return fingerprint;
  }

  fingerprintOf(user: string): string | null {
    return this.#passwords.get(user)?.credentials.fingerprint ?? null;
  }

  permissionsOf({ name }: Principal): Permissions {
    const login = this.#logins.find(this.fingerprintOf(name) ?? "");
    login?.use();
    return login?.permissions ?? SIGNED_OUT.permissions;
  }

  /** The login of a caller whose password or session is valid. An evicted login is opened again. */
  async loginOf(user: string): Promise<KafkaLogin | LoginFailure> {
    const credentials = this.#passwords.get(user)?.credentials;
    if (credentials === undefined) return { failure: "rejected", reason: "the password is no longer known" };
    const result = await this.#logins.admit(credentials);
    if (!("failure" in result)) this.#watch(result);
    else if (result.failure === "rejected") this.#forget(credentials);
    return result;
  }

  /** null unless the token is a JWT that names a subject and has not expired. Kafka verifies the rest. */
  bearerCredentials(token: string): UserCredentials | null {
    const { subject: user, expiresMs } = unverifiedClaims(token);
    if (user === null || expiresMs === null || expiresMs <= Date.now()) return null;
    const sasl = { mechanism: "OAUTHBEARER", tokens: { get: () => Promise.resolve(token) } } as const;
    return { user, fingerprint: this.#fingerprint("token", token), sasl, expiresMs };
  }

  #remember(credentials: UserCredentials): void {
    this.#passwords.delete(credentials.user);
    this.#passwords.set(credentials.user, { credentials, untilMs: Date.now() + PASSWORD_MS });
    for (const [user, { untilMs }] of this.#passwords) {
      if (this.#passwords.size <= USERS_MAX && Date.now() < untilMs) break;
      this.#passwords.delete(user);
    }
  }

  /** Forgetting a revoked password ends the sessions that were opened with it. */
  #watch(login: KafkaLogin): void {
    if (this.#watched.has(login)) return;
    this.#watched.add(login);
    login.onClose(({ failure }) => failure === "rejected" && this.#forget(login.credentials));
  }

  #forget({ user, fingerprint }: UserCredentials): void {
    if (this.fingerprintOf(user) === fingerprint) this.#passwords.delete(user);
  }

  #fingerprint(...parts: string[]): string {
    return createHmac("sha256", this.#hmacKey).update(JSON.stringify(parts)).digest("base64");
  }
}
