/** Turns a user's credentials into an identity, and opens and ends browser sessions. The rules are in SPEC.md. */
import { hash } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { SignInMethod } from "@vitrine/api";
import {
  admitsGroups,
  type JwtResult,
  type JwtValidator,
  principalOfNodeAuthorization,
} from "@vitrine/security/authentication";
import {
  ANONYMOUS,
  canonicalAddress,
  type Grant,
  isBlocked,
  type Logger,
  loginEpoch,
  NODE_PRINCIPAL,
  type Principal,
  type SsoClaims,
  userNames,
} from "@vitrine/core";
import type { Authentication, Credentials, Identity, Unauthenticated, RecordLimit } from "@vitrine/http-server";
import type { LoginLimiter } from "@vitrine/security";
import { visitorIdOf } from "../access/key-limit.ts";
import { type Accounts, type Login, loginOf, type UserIdentity } from "./accounts.ts";
import { Cookie, type CookieSite, mayUseSessionCookie } from "./cookies.ts";
import { type FailureLog, failureLog } from "./failure-log.ts";
import { JwtChecks } from "./jwt-checks.ts";
import { type OidcSettings, OidcSignIn } from "./oidc-sign-in.ts";
import { PasswordChecks } from "./password-checks.ts";
import * as rejections from "./rejections.ts";
import { SESSION_MS, Sessions } from "./sessions.ts";
import * as tokens from "./tokens.ts";
import { UrlTokens } from "./url-tokens.ts";

export interface AuthenticatorOptions extends CookieSite {
  readonly accounts: Accounts;
  /** Signs page tokens and node assertions. All processes of a cluster have the same one. */
  readonly secret: string;
  readonly limiter: LoginLimiter;
  readonly logger: Logger;
  readonly local?: { readonly isEnabled: boolean } | undefined;
  readonly jwt?: JwtValidator | null | undefined;
  readonly oidc?: OidcSettings | null | undefined;
  /** The ticket in the URL that is printed at start-up, and the user whom it signs in. */
  readonly startupTicket?: { readonly ticket: string; readonly user: string } | undefined;
}

export type AuthenticatedRequest = Pick<IncomingMessage, "headers" | "socket"> & { readonly method: string };

interface Limits {
  readonly scope?: readonly Grant[] | null;
  readonly recordLimit?: RecordLimit | undefined;
  readonly expiresMs?: number;
  readonly isOpen?: () => boolean;
}

const STARTUP_TICKET_MS = 10 * 60_000;

export class Authenticator {
  readonly accounts: Accounts;
  readonly oidc: OidcSignIn | null;
  readonly pathPrefix: string;
  readonly logFailure: FailureLog;
  readonly urlTokens = new UrlTokens();
  readonly #secret: string;
  readonly #enforcesScopes: boolean;
  readonly #passwords: PasswordChecks;
  readonly #jwts: JwtChecks | null;
  readonly #sessions = new Sessions();
  readonly #cookie: Cookie;
  #startupTicket: { readonly hash: string; readonly user: string; readonly untilMs: number } | null;

  constructor(options: AuthenticatorOptions) {
    const { accounts, secret, jwt, oidc, startupTicket } = options;
    this.accounts = accounts;
    this.oidc = oidc ? new OidcSignIn(oidc, options, secret) : null;
    this.pathPrefix = options.pathPrefix;
    this.logFailure = failureLog(options.logger);
    this.#secret = secret;
    this.#enforcesScopes = options.local?.isEnabled !== false;
    this.#passwords = new PasswordChecks(accounts, options.limiter, this.logFailure);
    this.#jwts = jwt ? new JwtChecks(jwt) : null;
    this.#cookie = new Cookie("vitrine_session", "Strict", options);
    this.#startupTicket = startupTicket
      ? {
          hash: hash("sha256", startupTicket.ticket),
          user: startupTicket.user,
          untilMs: Date.now() + STARTUP_TICKET_MS,
        }
      : null;
  }

  /** HA1: the session cookie counts only if there are no other credentials. */
  authenticate(
    request: AuthenticatedRequest,
    credentials: Credentials | null,
  ): Authentication | Promise<Authentication> {
    if (credentials === null) return this.#authenticateSession(request);
    switch (credentials.kind) {
      case "basic":
        return andThen(this.checkPassword(request, credentials.user, credentials.password), (result) =>
          "problem" in result ? result : this.identityOf(request, result, "password"),
        );
      case "bearer":
        return this.authenticateToken(credentials.token, request);
      case "node":
      case "malformed":
        return rejections.MALFORMED_CREDENTIALS;
    }
  }

  authenticateToken(token: string, request: AuthenticatedRequest): Authentication | Promise<Authentication> {
    const { accounts } = this;
    if (!accounts.isLoaded()) return rejections.NOT_LOADED;
    const reject = (reason: string) => {
      this.logFailure(reason, this.addressOf(request));
      return rejections.INVALID_TOKEN;
    };
    const isApiToken = token.startsWith(tokens.API_TOKEN_PREFIX);
    if (isApiToken || token.startsWith(tokens.PAGE_TOKEN_PREFIX)) {
      const method = isApiToken ? "api-token" : "page-token";
      const verified = isApiToken
        ? tokens.verifyApiToken(accounts, token)
        : tokens.verifyPageToken(this.#secret, accounts, token);
      if (verified?.scope && !this.#enforcesScopes) return reject("a limited token requires authorizer.class.name");
      const identity = verified && this.identityOf(request, verified.login, method, verified);
      return identity?.isValid() ? identity : reject(`invalid, expired or revoked ${method}`);
    }
    if (token.startsWith(tokens.URL_TOKEN_PREFIX)) return rejections.NOT_FOR_URLS;
    if (this.#jwts === null) return reject("unknown kind of bearer token");
    const check = this.#jwts.check(token);
    if (check === null) return rejections.unavailable("too many tokens are waiting to be validated; retry");
    return andThen(check, (result: JwtResult) => {
      if (!result.ok && result.isRetriable) return rejections.unavailable(result.reason);
      if (!result.ok) return reject(`invalid JWT: ${result.reason}`);
      const login = this.providerLogin(result.subject, result.sso, result.issuedMs);
      if (login === null)
        return reject(`the JWT's subject ${result.subject} was disabled or deleted, or is reserved for a local user`);
      const identity = this.identityOf(request, login, "oidc", result);
      return identity.isValid() ? identity : reject("invalid JWT: it has expired");
    });
  }

  /** HA26. Strangers hold both kinds of token, so both get the restrictions of a page token. */
  authenticateUrlToken(token: string, request: AuthenticatedRequest): Authentication {
    const { accounts, urlTokens } = this;
    if (!accounts.isLoaded()) return rejections.NOT_LOADED;
    const reject = (rejection: Unauthenticated) => {
      urlTokens.rejectedCount++;
      this.logFailure(`token in a URL: ${rejection.problem.detail}`, this.addressOf(request));
      return rejection;
    };
    const isWrite = request.method === "POST";
    if (!token.startsWith(isWrite ? tokens.URL_TOKEN_PREFIX : tokens.PAGE_TOKEN_PREFIX))
      return reject(rejections.NOT_FOR_URLS);
    const verified = isWrite
      ? tokens.verifyApiToken(accounts, token)
      : tokens.verifyPageToken(this.#secret, accounts, token);
    if (!verified?.scope || !this.#enforcesScopes) return reject(rejections.INVALID_TOKEN);
    // A page token that leaks from a proxy's log also works in a header, so it must not be able to change anything.
    if (
      !isWrite &&
      verified.scope.some(({ resourceType, operation }) => resourceType !== "TOPIC" || operation === "WRITE")
    )
      return reject(rejections.NOT_FOR_URLS);
    const identity = this.identityOf(request, verified.login, "page-token", verified);
    return identity.isValid()
      ? urlTokens.admit(token, identity, verified.recordsPerSecond)
      : reject(rejections.INVALID_TOKEN);
  }

  checkPassword(request: AuthenticatedRequest, user: string, password: string) {
    return this.#passwords.check({ user, password, address: this.addressOf(request), connection: request.socket });
  }

  /** HA12: null if a name is reserved, disabled or deleted. `issuedMs` is that of a JWT (US2). */
  providerLogin(user: string, sso?: SsoClaims, issuedMs?: number): Login | null {
    const { accounts } = this;
    const isReserved = (name: string) =>
      name === ANONYMOUS.name || (accounts.isSuperUser?.(name) !== false && accounts.fingerprintOf(name) !== null);
    const names = userNames(user, sso);
    const epoch = loginEpoch(accounts.users?.stateOf, names, issuedMs);
    if (epoch === null || names.some(isReserved)) return null;
    return { user, fingerprint: null, ...(epoch > 0 && { epoch }), ...(sso && { sso }) };
  }

  /** HA12: the longest lifetime of the caller's API tokens; null unless it has a session from an OIDC sign-in. */
  ssoTokenMaxDays(identity: Identity): number | null {
    const isSsoSession = identity.method === "session" && loginOf(identity)?.fingerprint === null;
    return isSsoSession ? (this.oidc?.settings.apiTokenMaxDays ?? null) : null;
  }

  /** HA17: false only if nothing could authenticate this user, or its token is revoked. */
  mayExist({ name: user, tokenId }: Pick<Principal, "name" | "tokenId">): boolean {
    const { accounts } = this;
    if (tokenId !== undefined && accounts.tokens?.all().has(tokenId) === false) return false;
    if (isBlocked(accounts.users?.stateOf(user))) return false;
    if (accounts.fingerprintOf(user) !== null || accounts.tokens === undefined) return true;
    if ((this.oidc !== null || this.#jwts !== null) && this.providerLogin(user) !== null) return true;
    const tokensOfAll = accounts.tokens.all().values();
    return tokensOfAll.some(({ owner }) => owner === user);
  }

  identityOf(request: AuthenticatedRequest, login: Login, method: SignInMethod, limits: Limits = {}): UserIdentity {
    const { accounts } = this;
    const { user, fingerprint, apiTokenId, sso } = login;
    const { scope, recordLimit, expiresMs = null, isOpen } = limits;
    const principal = {
      type: "User",
      name: user,
      host: this.addressOf(request),
      ...(scope && { scope }),
      ...(recordLimit && { visitorId: visitorIdOf(recordLimit) }),
      ...(sso && { sso }),
      ...(method === "api-token" && apiTokenId !== undefined && { tokenId: apiTokenId }),
    };
    // A token may be older than the list of allowed groups.
    const isAdmitted = () => this.oidc === null || admitsGroups(this.oidc.settings.claims, sso?.groups ?? []);
    const isSameEpoch = (current: Login | null) =>
      current !== null && (apiTokenId !== undefined || current.epoch === login.epoch);
    // An API token outlives a password change. Disabling or deleting the user revokes it.
    const isSameAccount = () =>
      fingerprint === null
        ? isSameEpoch(this.providerLogin(user, sso)) && isAdmitted()
        : method === "api-token" || accounts.fingerprintOf(user) === fingerprint;
    const isValid = () =>
      (expiresMs === null || Date.now() < expiresMs) &&
      (apiTokenId === undefined || accounts.tokens?.all().has(apiTokenId) === true) &&
      !isBlocked(accounts.users?.stateOf(user)) &&
      isSameAccount() &&
      isOpen?.() !== false;
    const permissions = accounts.permissionsOf(principal);
    return { principal, method, permissions, expiresMs, isValid, login, ...(recordLimit && { recordLimit }) };
  }

  addressOf(request: AuthenticatedRequest): string {
    return clientAddress(this.#secret, request);
  }

  /** Replaces the caller's session, if any. Returns the Set-Cookie value and the new session's identity. */
  signIn(request: AuthenticatedRequest, login: Login): { cookie: string; identity: UserIdentity } {
    const secret = this.#sessions.open(login);
    const identity = this.identityOf(request, login, "session", this.#sessions.find(secret)!);
    return { cookie: this.#replaceSession(request.headers, secret), identity };
  }

  /** Returns the Set-Cookie value, or null if the request may not use the cookie. */
  signOut({ method, headers }: AuthenticatedRequest): string | null {
    if (!mayUseSessionCookie(method, headers)) return null;
    this.#sessions.end(this.#cookie.read(headers) ?? "");
    return this.#cookie.clear(headers);
  }

  issueTicket(login: Login, ttlMs: number, notAfterMs: number | null): string {
    return this.#sessions.issueTicket(login, ttlMs, notAfterMs ?? Infinity);
  }

  /** Returns the Set-Cookie value, or null if the ticket is unknown, used or expired. */
  redeemTicket(headers: IncomingHttpHeaders, ticket: string): string | null {
    const secret = this.#sessions.redeem(ticket) ?? this.#redeemStartupTicket(ticket);
    return secret === null ? null : this.#replaceSession(headers, secret);
  }

  issuePageToken(login: Login, scope: readonly Grant[], expiresMs: number, recordLimit?: RecordLimit): string {
    return tokens.newPageToken(this.#secret, login, scope, expiresMs, recordLimit);
  }

  #authenticateSession(request: AuthenticatedRequest): UserIdentity | Unauthenticated {
    const secret = this.#cookie.read(request.headers);
    if (secret === undefined || !mayUseSessionCookie(request.method, request.headers)) return rejections.NO_CREDENTIALS;
    const session = this.#sessions.find(secret);
    if (session === null) return rejections.SESSION_ENDED;
    const limits = { expiresMs: session.expiresMs, isOpen: () => session.use() };
    const identity = this.identityOf(request, session.login, "session", limits);
    if (identity.isValid()) return identity;
    this.#sessions.end(secret);
    return rejections.SESSION_ENDED;
  }

  #replaceSession(headers: IncomingHttpHeaders, secret: string): string {
    this.#sessions.end(this.#cookie.read(headers) ?? "");
    return this.#cookie.set(headers, secret, SESSION_MS);
  }

  #redeemStartupTicket(ticket: string): string | null {
    const startup = this.#startupTicket;
    if (startup?.hash !== hash("sha256", ticket) || Date.now() >= startup.untilMs) return null;
    const fingerprint = this.accounts.isLoaded() ? this.accounts.fingerprintOf(startup.user) : null;
    if (fingerprint === null) return null;
    this.#startupTicket = null;
    return this.#sessions.open({ user: startup.user, fingerprint });
  }
}

/** HA2: the socket's address, unless one of the cluster's own processes names its caller's. */
export function clientAddress(secret: string, { headers, socket }: AuthenticatedRequest): string {
  const { "vitrine-node": node, "vitrine-client-address": claimed } = headers;
  const isTrusted =
    typeof node === "string" &&
    typeof claimed === "string" &&
    principalOfNodeAuthorization(secret, node)?.type === NODE_PRINCIPAL.type;
  const address = (isTrusted ? claimed : socket.remoteAddress) ?? "";
  // A link-local address ends in its zone.
  return canonicalAddress(address.split("%")[0]!) ?? "unknown";
}

/** Stays synchronous if the value is. */
export function andThen<Value, Result>(value: Value | Promise<Value>, next: (value: Value) => Result) {
  return value instanceof Promise ? value.then(next) : next(value);
}
