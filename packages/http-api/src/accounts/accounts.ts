/** Where a server's users come from: this cluster's metadata, or an attached Apache Kafka cluster. */
import type { Actor, ApiToken, Principal, SsoClaims, UserStates } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import type { Permissions } from "@vitrine/security";

export interface Accounts {
  /** While false, authentication fails with 503, because credentials cannot be verified yet. */
  isLoaded(): boolean;
  /**
   * Resolves with the fingerprint of the credential that matched, or with null if the user or the password is wrong.
   * Rejects if verification is unavailable, which results in a 503. The caller caches results and limits attempts.
   */
  verifyPassword(user: string, password: string): Promise<string | null>;
  /** How many `verifyPassword` calls may run at once. The default of 2 leaves half of Node's thread pool free. */
  readonly concurrentChecksMax?: number;
  /**
   * Changes whenever the user's password does, which ends its sessions. null if the user has no password. It is called
   * for every request, and never leaves the process.
   */
  fingerprintOf(user: string): string | null;
  /** Whether `super.users` names the user. Absent: this process does not know. */
  readonly isSuperUser?: (user: string) => boolean;
  permissionsOf(principal: Principal): Permissions;
  /** Resolves once `fingerprintOf` shows the change. Absent: passwords are managed elsewhere. */
  readonly changePassword?: (user: string, password: string, actor: Actor) => Promise<void>;
  /** Absent: there are no API tokens. */
  readonly tokens?: TokenStore;
  /** Absent: users cannot be disabled. */
  readonly users?: UserStore;
}

export interface UserStore {
  readonly stateOf: UserStates;
  /** The disabled users and the owners of API tokens, who may have neither a password nor ACLs. */
  names(): readonly string[];
  change(name: string, kind: "enable" | "disable" | "delete", actor: Actor): Promise<void>;
  /** A queue's dead-letter topic, and the user on whose behalf it is written; null if there is no such user. */
  deadLettersOf(queue: string): { readonly topic: string; readonly owner: Principal } | null;
  queuesOf(name: string): string[];
  transferQueues(name: string, to: Principal, actor: Actor): Promise<void>;
}

export interface TokenStore {
  /** By id; includes expired tokens. */
  all(): ReadonlyMap<string, ApiToken>;
  /** Stores a token, or revokes it if `token` is null. Resolves once `all` shows the change. */
  change(id: string, token: ApiToken | null, actor: Actor): Promise<void>;
}

/** What a credential was derived from. It is valid only while all of this still holds. */
export interface Login {
  readonly user: string;
  /** null if the identity provider authenticated the user, even if the name also has a password (HA12). */
  readonly fingerprint: string | null;
  /** The `loginEpoch` of a login without a fingerprint. Default: 0. */
  readonly epoch?: number;
  readonly apiTokenId?: string;
  readonly sso?: SsoClaims;
}

/** The identity of a user whose credentials this process has verified. */
export interface UserIdentity extends Identity {
  readonly login: Login;
}

/** null for anonymous callers, the cluster's own processes and forwarded requests. */
export function loginOf(identity: Identity): Login | null {
  return "login" in identity ? (identity as UserIdentity).login : null;
}

/** null unless the caller presented a password, directly or when signing in. Tokens do not count. */
export function passwordLoginOf(identity: Identity): Login | null {
  const login = identity.method === "password" || identity.method === "session" ? loginOf(identity) : null;
  return login?.fingerprint === null ? null : login;
}
