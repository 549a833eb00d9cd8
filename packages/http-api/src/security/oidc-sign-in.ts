/**
 * The OpenID Connect authorization code flow, with PKCE, state and nonce (HA13). A sign-in in progress is stored in a
 * signed cookie, so anonymous callers use no memory.
 */
import type { IncomingHttpHeaders } from "node:http";
import { type Expiring, signClaims, verifyClaims } from "@vitrine/authentication";
import { ownValue } from "@vitrine/core";
import type { Configuration } from "openid-client";
import { Cookie, type CookieSite } from "./cookies.ts";
import type { OidcSettings } from "./oidc-settings.ts";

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
  readonly #settings: OidcSettings;
  readonly #site: CookieSite;
  readonly #secret: string;
  #configuration: Promise<Configuration> | null = null;
  #exchanges = 0;

  constructor(settings: OidcSettings, site: CookieSite, secret: string) {
    this.cookie = new Cookie("vitrine_oidc", "Lax", site);
    this.#settings = settings;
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
    const location = client.buildAuthorizationUrl(await this.#discover(), {
      redirect_uri: this.#redirectUrl(headers).href,
      scope: this.#settings.scope,
      state: flow.state,
      nonce: flow.nonce,
      code_challenge: await client.calculatePKCECodeChallenge(flow.verifier),
      code_challenge_method: "S256",
    });
    const cookie = this.cookie.set(headers, signClaims(this.#secret, PURPOSE, flow), FLOW_MS);
    return { location: location.href, cookie };
  }

  /** `query` is that of the callback request. Rejects unless the provider confirms this browser's sign-in. */
  async finish(headers: IncomingHttpHeaders, query: string): Promise<{ user: string; next: string }> {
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

  async #exchange(callback: URL, flow: Flow): Promise<string> {
    const client = await import("openid-client");
    const configuration = await this.#discover();
    const tokens = await client.authorizationCodeGrant(configuration, callback, {
      pkceCodeVerifier: flow.verifier,
      expectedState: flow.state,
      expectedNonce: flow.nonce,
    });
    const { usernameClaim } = this.#settings;
    const idToken = tokens.claims()!;
    // Some providers return profile claims only from their UserInfo endpoint.
    const claims: Readonly<Record<string, unknown>> = Object.hasOwn(idToken, usernameClaim)
      ? idToken
      : await client.fetchUserInfo(configuration, tokens.access_token, idToken.sub);
    const user = ownValue(claims, usernameClaim);
    if (typeof user !== "string" || user.trim() === "")
      throw new Error(`the provider returned no "${usernameClaim}" claim; check vitrine.oidc.username.claim`);
    if (usernameClaim === "email" && String(claims["email_verified"]) === "false")
      throw new Error("the provider has not verified the email address");
    return user;
  }

  /** A failure is not cached, so the provider may start later than this server. */
  #discover(): Promise<Configuration> {
    const { issuerUrl, clientId, clientSecret } = this.#settings;
    return (this.#configuration ??= import("openid-client")
      .then((client) => {
        // The settings allow http only on loopback.
        const insecure = issuerUrl.protocol === "http:" ? [client.allowInsecureRequests] : [];
        const options = { timeout: TIMEOUT_SECONDS, execute: [...insecure, client.enableNonRepudiationChecks] };
        return client.discovery(issuerUrl, clientId, clientSecret ?? undefined, undefined, options);
      })
      .catch((error: unknown) => {
        this.#configuration = null;
        throw error;
      }));
  }

  #redirectUrl({ host = "" }: IncomingHttpHeaders): URL {
    const { isHttps, pathPrefix } = this.#site;
    return new URL(this.#settings.redirectUrl ?? `${isHttps ? "https" : "http"}://${host}${pathPrefix}/oidc/callback`);
  }
}
