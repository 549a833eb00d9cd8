/**
 * The OpenID Connect authorization code flow, with PKCE, state and nonce (HA13). A sign-in in progress is stored in a
 * signed cookie, so anonymous callers use no memory.
 */
import type { IncomingHttpHeaders } from "node:http";
import { type Expiring, signClaims, verifyClaims } from "@vitrine/security/authentication";
import { checkClaims, claimAt, type ClaimResult, type ClaimRules, type Claims } from "@vitrine/security/authentication";
import type { ClientAuth, Configuration } from "openid-client";
import { Cookie, type CookieSite } from "./cookies.ts";

export interface OidcSettings {
  readonly issuerUrl: URL;
  readonly clientId: string;
  /** null for a public client. */
  readonly clientSecret: string | null;
  /** null: `/oidc/callback` at the address that the browser used. */
  readonly redirectUrl: URL | null;
  /** null: `profile` and `email`, and `groups` if it is needed and the provider offers it. */
  readonly scopes: readonly string[] | null;
  readonly claims: ClaimRules;
  readonly apiTokenMaxDays: number;
  /** Trusts the provider's CA. */
  readonly fetch: typeof fetch;
}

/** One for each way to send the client secret, the most promising first. */
type Configurations = readonly [Configuration, Configuration?];

interface Flow extends Expiring {
  readonly verifier: string;
  readonly state: string;
  readonly nonce: string;
  readonly next: string;
}

const PURPOSE = "oidc-flow";
const FLOW_MS = 10 * 60_000;
const TIMEOUT_SECONDS = 10;
const EXCHANGES_MAX = 50;

export class OidcSignIn {
  /** Lax, because a Strict cookie is not sent when the provider redirects back. */
  readonly cookie: Cookie;
  readonly settings: OidcSettings;
  readonly #site: CookieSite;
  readonly #secret: string;
  #configurations: Promise<Configurations> | null = null;
  #exchanges = 0;

  constructor(settings: OidcSettings, site: CookieSite, secret: string) {
    this.cookie = new Cookie("vitrine_oidc", "Lax", site);
    this.settings = settings;
    this.#site = site;
    this.#secret = secret;
  }

  /** Rejects if the provider is unreachable. */
  async begin(headers: IncomingHttpHeaders, next: string): Promise<{ location: string; cookie: string }> {
    const client = await import("openid-client");
    const flow: Flow = {
      verifier: client.randomPKCECodeVerifier(),
      state: client.randomState(),
      nonce: client.randomNonce(),
      next,
      expiresMs: Date.now() + FLOW_MS,
    };
    const [configuration] = await this.#discover();
    const { scopes, claims } = this.settings;
    // Providers reject a scope that they do not know.
    const usesGroups =
      claims.knownGroups.length > 0 && configuration.serverMetadata().scopes_supported?.includes("groups");
    const requested = scopes ?? ["profile", "email", ...(usesGroups ? ["groups"] : [])];
    const location = client.buildAuthorizationUrl(configuration, {
      redirect_uri: this.#redirectUrl(headers).href,
      scope: [...new Set(["openid", ...requested])].join(" "),
      state: flow.state,
      nonce: flow.nonce,
      code_challenge: await client.calculatePKCECodeChallenge(flow.verifier),
      code_challenge_method: "S256",
    });
    const cookie = this.cookie.set(headers, signClaims(this.#secret, PURPOSE, flow), FLOW_MS);
    return { location: location.href, cookie };
  }

  /** `query` is that of the callback request. Rejects unless the provider confirms this browser's sign-in. */
  async finish(headers: IncomingHttpHeaders, query: string): Promise<{ user: ClaimResult; next: string }> {
    const flow = verifyClaims(this.#secret, PURPOSE, this.cookie.read(headers) ?? "") as Flow | null;
    if (flow === null) throw new Error("this browser has not started a sign-in in the last 10 minutes");
    if (this.#exchanges >= EXCHANGES_MAX) throw new Error("too many sign-ins are in progress");
    this.#exchanges++;
    try {
      const callback = this.#redirectUrl(headers);
      callback.search = query;
      return { user: await this.#exchange(callback, flow), next: flow.next };
    } finally {
      this.#exchanges--;
    }
  }

  async #exchange(callback: URL, flow: Flow): Promise<ClaimResult> {
    const client = await import("openid-client");
    const [preferred, other] = await this.#discover();
    const checks = { pkceCodeVerifier: flow.verifier, expectedState: flow.state, expectedNonce: flow.nonce };
    // Discovery lists the provider's methods, but not the one for which this client is registered.
    const tokens = await client.authorizationCodeGrant(preferred, callback, checks).catch(async (error: unknown) => {
      if (other === undefined || !isClientRejected(error)) throw error;
      const granted = await client.authorizationCodeGrant(other, callback, checks);
      this.#configurations = Promise.resolve([other, preferred]);
      return granted;
    });
    const rules = this.settings.claims;
    const idToken = tokens.claims()!;
    const lacks = (claim: string) => claimAt(idToken, claim) === undefined;
    const isIncomplete = lacks(rules.usernameClaim) || (rules.knownGroups.length > 0 && lacks(rules.groupsClaim));
    if (!isIncomplete || preferred.serverMetadata().userinfo_endpoint === undefined) return checkClaims(idToken, rules);
    // Some providers return profile claims only from their UserInfo endpoint.
    const profile: Claims = await client.fetchUserInfo(preferred, tokens.access_token, idToken.sub);
    // The source of the name takes precedence, so that `email_verified` describes the same address.
    return checkClaims(lacks(rules.usernameClaim) ? { ...idToken, ...profile } : { ...profile, ...idToken }, rules);
  }

  /** A failure is not cached, so the provider may start later than this server. */
  #discover(): Promise<Configurations> {
    return (this.#configurations ??= discover(this.settings).catch((error: unknown) => {
      this.#configurations = null;
      throw error;
    }));
  }

  #redirectUrl({ host = "" }: IncomingHttpHeaders): URL {
    const { isHttps, pathPrefix } = this.#site;
    return new URL(this.settings.redirectUrl ?? `${isHttps ? "https" : "http"}://${host}${pathPrefix}/oidc/callback`);
  }
}

async function discover({ issuerUrl, clientId, clientSecret, fetch }: OidcSettings): Promise<Configurations> {
  const client = await import("openid-client");
  // The settings allow http only on loopback.
  const insecure = issuerUrl.protocol === "http:" ? [client.allowInsecureRequests] : [];
  const configure = (authentication: ClientAuth) =>
    client.discovery(issuerUrl, clientId, undefined, authentication, {
      timeout: TIMEOUT_SECONDS,
      execute: [...insecure, client.enableNonRepudiationChecks],
      [client.customFetch]: (url, options) => fetch(url, options as RequestInit),
    });
  if (clientSecret === null) return [await configure(client.None())];
  // The library also escapes `-`, `_` and `.`, which fails with providers that do not decode the header.
  const credentials = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`);
  const [post, basic] = await Promise.all([
    configure(client.ClientSecretPost(clientSecret)),
    configure((_server, _client, _body, headers) => headers.set("authorization", `Basic ${credentials}`)),
  ]);
  const offersPost = post.serverMetadata().token_endpoint_auth_methods_supported?.includes("client_secret_post");
  return offersPost ? [post, basic] : [basic, post];
}

function isClientRejected(failure: unknown): boolean {
  const { status, error } = failure as { readonly status?: unknown; readonly error?: unknown };
  return status === 401 || (status === 400 && error !== "invalid_grant");
}
