/** Verifies the users of a SASL client listener, within the login limit (SA40 to SA44). */
import { createHmac, randomBytes } from "node:crypto";
import { type JwtValidator, type StoredPassword, verifyPassword } from "@vitrine/security/authentication";
import { loginEpoch, userNames, type UserStates } from "@vitrine/core";
import { type LoginLimiter, OAuthBearerServer, PLAIN_SERVER, ScramServer } from "@vitrine/security";
import type { SaslClaim, SaslMechanismName, ServerMechanism } from "@vitrine/security";
import { shortText } from "../connected-client.ts";
import { userAt } from "./client-security.ts";
import { digest } from "./cluster-security.ts";
import type { Login, SaslAuthenticator, SaslConnection } from "./listener-security.ts";
import { isEqual, scramPorts } from "./scram-ports.ts";
import { VerificationQueue } from "./verification-queue.ts";

export interface UserAuthenticatorOptions extends Pick<SaslAuthenticator, "failureDelayMs" | "frameBytesMax"> {
  /** The enabled mechanisms, each with its `connections.max.reauth.ms`. */
  readonly mechanisms: ReadonlyMap<SaslMechanismName, number>;
  /** A user's current SCRAM credentials. */
  readonly credentialsOf: (user: string) => readonly StoredPassword[];
  readonly stateOf?: UserStates;
  /** Further users of PLAIN, with their passwords. */
  readonly plainUsers: ReadonlyMap<string, string>;
  readonly jwt: JwtValidator | null;
  /** `super.users`, such as `User:admin`. */
  readonly superUsers: ReadonlySet<string>;
  readonly limiter: LoginLimiter;
  readonly clusterSecret: string;
}

const PASSWORD_ID_KEY = randomBytes(32);

export function userAuthenticator(options: UserAuthenticatorOptions): SaslAuthenticator {
  const { mechanisms, failureDelayMs, frameBytesMax } = options;
  // Separate, so that an unreachable identity provider does not delay passwords.
  const [passwords, tokens] = [new VerificationQueue(), new VerificationQueue()];
  return {
    mechanisms: new Map(
      [...mechanisms].map(([name, sessionMaxMs]) => [name, { start: starterOf(name, options), sessionMaxMs }]),
    ),
    failureDelayMs,
    ...(frameBytesMax !== undefined && { frameBytesMax }),
    requirement: `SASL authentication (${[...mechanisms.keys()].join(", ")})`,
    verify(claim, connection) {
      const work = () => verifyLimited(claim, connection, options);
      if (claim.type === "proof") return work();
      return (claim.type === "password" ? passwords : tokens).run(work, () => connection.isClosed());
    },
    principalOf: userAt,
  };
}

function starterOf(name: SaslMechanismName, options: UserAuthenticatorOptions): () => ServerMechanism {
  if (name === "PLAIN") return () => PLAIN_SERVER;
  if (name === "OAUTHBEARER") return () => new OAuthBearerServer();
  const mechanism = name === "SCRAM-SHA-256" ? 1 : 2;
  const ports = scramPorts(mechanism, options.clusterSecret, (user) =>
    options.credentialsOf(user).find((credential) => credential.mechanism === mechanism),
  );
  return () => new ScramServer(ports);
}

async function verifyLimited(
  claim: SaslClaim,
  { host = "" }: SaslConnection,
  options: UserAuthenticatorOptions,
): Promise<Login> {
  const { limiter } = options;
  // A token's subject is not known before it is verified.
  const key = claim.type === "token" ? `token ${digest(claim.token).toString("base64")}` : detached(claim.user);
  if (claim.type === "proof") {
    const login = loginWith(claim.user, claim.isCorrect ? [claim.storedKey] : [], options);
    const decision = limiter.proof(key, host, login.type === "accepted", performance.now());
    return "waitMs" in decision ? limited(decision.waitMs) : { ...login, ...decision };
  }
  const passwordId = claim.type === "password" ? passwordIdOf(claim.user, claim.password, options) : undefined;
  const waitMs = limiter.begin(key, host, performance.now(), passwordId);
  if (waitMs > 0) return limited(waitMs);
  const login =
    claim.type === "password"
      ? await verifyPlain(claim.user, claim.password, options)
      : await verifyToken(claim.token, options);
  if (login.type === "accepted") limiter.succeeded(key, host, passwordId);
  else if (passwordId !== undefined) limiter.failed(host, passwordId);
  return login;
}

function limited(waitMs: number): Login {
  return { type: "limited", message: `too many failed logins; retry in ${Math.ceil(waitMs / 1_000)} s` };
}

/** Includes the stored credentials, because clients may have been given the new password before it was set. */
function passwordIdOf(user: string, password: string, { credentialsOf }: UserAuthenticatorOptions): string {
  const hmac = createHmac("sha256", PASSWORD_ID_KEY).update(JSON.stringify([user, password]));
  for (const { storedKey } of credentialsOf(user)) hmac.update(storedKey);
  return hmac.digest("base64");
}

async function verifyPlain(user: string, password: string, options: UserAuthenticatorOptions): Promise<Login> {
  const configured = options.plainUsers.get(user);
  if (isEqual(digest(password), digest(configured ?? "")) && configured !== undefined)
    return whileEnabled({ type: "accepted", user }, options);
  const credentials = options.credentialsOf(user);
  const isCorrect = await verifyPassword(password, credentials);
  return loginWith(user, isCorrect ? credentials.map(({ storedKey }) => storedKey) : [], options);
}

/** Accepts the user for as long as the credentials with these keys exist. No keys: the password was wrong. */
function loginWith(user: string, storedKeys: readonly Uint8Array[], options: UserAuthenticatorOptions): Login {
  const isStored = (key: Uint8Array) => options.credentialsOf(user).some(({ storedKey }) => isEqual(storedKey, key));
  const isCurrent = () => storedKeys.every(isStored);
  if (storedKeys.length > 0 && isCurrent()) return whileEnabled({ type: "accepted", user, isCurrent }, options);
  // An unknown name is not logged, because it may be a password in the wrong field.
  const detail = hasPassword(user, options) ? `user ${shortText(user)}` : "unknown user";
  return { type: "invalid", message: "invalid username or password", detail };
}

async function verifyToken(token: string, options: UserAuthenticatorOptions): Promise<Login> {
  const result = (await options.jwt?.(token)) ?? { ok: false, reason: "no JWKS URL is configured" };
  const invalid = (detail: string): Login => ({ type: "invalid", message: "invalid token", detail: shortText(detail) });
  if (!result.ok) return invalid(result.reason);
  const { subject: user, expiresMs, sso } = result;
  // A provider's user called `admin` must not become this cluster's administrator (SA44).
  const isCurrent = () =>
    userNames(user, sso).every((name) => !options.superUsers.has(`User:${name}`) || !hasPassword(name, options));
  if (!isCurrent()) return invalid(`the subject ${user} is reserved for a local user`);
  const validForMs = expiresMs - Date.now();
  return whileEnabled({ type: "accepted", user, validForMs, isCurrent, sso }, options, result.issuedMs);
}

/** Rejects a disabled or deleted user, and ends the login when the user becomes one. */
function whileEnabled(
  login: Extract<Login, { type: "accepted" }>,
  { stateOf }: UserAuthenticatorOptions,
  issuedMs?: number,
): Login {
  const epochOf = () => loginEpoch(stateOf, userNames(login.user, login.sso), issuedMs);
  const epoch = epochOf();
  if (epoch !== null) return { ...login, isCurrent: () => epochOf() === epoch && login.isCurrent?.() !== false };
  // The client must not learn that its password was correct.
  const message = login.validForMs === undefined ? "invalid username or password" : "invalid token";
  return { type: "invalid", message, detail: `user ${shortText(login.user)} was disabled or deleted` };
}

function hasPassword(user: string, { credentialsOf, plainUsers }: UserAuthenticatorOptions): boolean {
  return credentialsOf(user).length > 0 || plainUsers.has(user);
}

/** A copy, because a substring would keep the whole message, with its password, in the limiter's memory. */
function detached(user: string): string {
  return Buffer.from(shortText(user)).toString();
}
