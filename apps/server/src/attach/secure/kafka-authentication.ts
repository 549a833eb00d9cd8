/** HTTP authentication by an attached cluster: binds each caller to the login with the caller's own credentials. */
import { ownValue, type Principal } from "@vitrine/core";
import type { ApiSecurity } from "@vitrine/http-api";
import { andThen, type ApiSecurityOptions, createApiSecurity, rejections } from "@vitrine/http-api/security";
import { type Authentication, challengeFor, credentialsIn, type Identity } from "@vitrine/http-server";
import type { KafkaAccounts } from "./kafka-accounts.ts";
import type { KafkaLogin, LoginFailure } from "./kafka-login.ts";
import { admitted, type KafkaLogins } from "./kafka-logins.ts";

type Request = Parameters<ApiSecurity["authenticate"]>[0];
type Connection = Parameters<NonNullable<ApiSecurity["authenticateToken"]>>[1];
type Credential = Pick<Identity, "method" | "expiresMs" | "isValid">;

export interface KafkaAuthenticationOptions extends Omit<ApiSecurityOptions, "requiresAuthentication"> {
  readonly accounts: KafkaAccounts;
  readonly logins: KafkaLogins;
}

const PATH_RESOURCES = [
  ["topic", "TOPIC"],
  ["group", "GROUP"],
  ["queue", "GROUP"],
  // By default, a queue reads the topic of its own name.
  ["queue", "TOPIC"],
  ["transaction", "TRANSACTIONAL_ID"],
] as const;

const UNAVAILABLE = rejections.unavailable(
  "the Kafka cluster cannot verify the credentials now; retry, and see the server's log",
);

export function kafkaAuthentication({ logins, ...options }: KafkaAuthenticationOptions): ApiSecurity {
  const { accounts, limiter } = options;
  const base = createApiSecurity({ ...options, requiresAuthentication: true });
  const authenticator = base.authenticator!;

  const bind = (
    request: Connection,
    credential: Credential,
    login: KafkaLogin | LoginFailure,
    rejection: Authentication,
  ): Authentication => {
    if ("failure" in login) {
      authenticator.logFailure(login.reason, authenticator.addressOf(request));
      return login.failure === "rejected" ? rejection : UNAVAILABLE;
    }
    const { principal, permissions } = login;
    return { ...credential, principal, permissions, isValid: () => credential.isValid() && login.isValid() };
  };

  const authenticateToken = (token: string, request: Connection) => {
    const credentials = accounts.bearerCredentials(token);
    if (credentials === null) return rejections.INVALID_TOKEN;
    const { user, fingerprint, expiresMs } = credentials;
    // Tokens cannot be guessed, but each unknown one costs the brokers a connection.
    const limited = logins.has(fingerprint) ? null : ([`token ${user}`, authenticator.addressOf(request)] as const);
    const waitMs = limited === null ? 0 : limiter.begin(...limited, performance.now());
    if (waitMs > 0) return rejections.tooManyFailures(waitMs);
    return andThen(logins.admit(credentials), (login) => {
      if (limited !== null && !("failure" in login)) limiter.succeeded(...limited);
      return bind(request, { method: "oidc", expiresMs, isValid: () => true }, login, rejections.INVALID_TOKEN);
    });
  };

  /**
   * A service names the login of a request that this server forwarded to it. For work that outlasts the request, such
   * as a SQL query, it names only the user, whose permissions Kafka reports only to that user's own connections.
   */
  const assertedLogin = (principal: Principal) => {
    const { type, name, loginId } = principal;
    const isUserOnly = type === "User" && loginId === undefined;
    if (isUserOnly && accounts.fingerprintOf(name) !== null) return accounts.loginOf(name);
    const login = isUserOnly ? logins.latestOf(name) : logins.of(principal);
    return login && admitted(login);
  };

  const identify = async (request: Request): Promise<Authentication> => {
    const credentials = credentialsIn(request.headers);
    if (credentials?.kind === "bearer") return authenticateToken(credentials.token, request);
    const result = await base.authenticate(request);
    if ("problem" in result) return result;
    if (result.method === "node") {
      const login = await assertedLogin(result.principal);
      return login ? bind(request, result, login, rejections.INVALID_TOKEN) : rejections.INVALID_TOKEN;
    }
    const rejection = result.method === "session" ? rejections.SESSION_ENDED : rejections.WRONG_PASSWORD;
    // Nothing may be awaited between this check and `loginOf`: another password for the name could replace the
    // caller's.
    return result.isValid()
      ? bind(request, result, await accounts.loginOf(result.principal.name), rejection)
      : rejection;
  };

  /** The route's guard cannot wait for Kafka, so the resources in the path are resolved before it runs. */
  const resolvePath = (login: KafkaLogin | undefined, { params }: Request) =>
    Promise.all(
      PATH_RESOURCES.map(async ([param, type]) => {
        const name = ownValue((params ?? {}) as Readonly<Record<string, string>>, param);
        if (name !== undefined) await login?.permissions.resolve(type, name);
      }),
    );

  return {
    ...base,
    authenticateToken,
    async authenticate(request) {
      const result = await identify(request);
      if (!("problem" in result)) await resolvePath(logins.of(result.principal), request);
      else if (result.problem.status === 401)
        return { ...result, headers: { "www-authenticate": challengeFor(request.headers) } };
      return result;
    },
  };
}
