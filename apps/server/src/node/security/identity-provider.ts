/** One process's access to the identity provider, shared by console sign-in, HTTP and the Kafka listeners. */
import type { Logger } from "@vitrine/core";
import { type JwtValidator, jwtValidator, ProviderKeys, tlsFetch } from "@vitrine/security/authentication";
import { TlsSettingError, type TlsSettings, trustedCertificates } from "@vitrine/security/certificates";
import type { OidcSettings } from "@vitrine/http-api/security";
import { jaasOptions } from "./jaas-options.ts";
import { ListenerSettingError, type Properties } from "./protocols.ts";
import { readJwtSettings, readSignInSettings } from "./provider-settings.ts";

const JAAS_SETTING = /^listener\.name\.(.+)\.oauthbearer\.sasl\.jaas\.config$/;

/** The constructor and the methods throw ListenerSettingError. Nothing is requested before `jwtOf` is called. */
export class IdentityProvider {
  readonly #properties: Properties;
  readonly #logger: Logger;
  readonly #keys = new Map<string, ProviderKeys>();

  constructor(properties: Properties, logger: Logger) {
    this.#properties = properties;
    this.#logger = logger;
    // Invalid settings must stop a node before it opens its data.
    readJwtSettings(properties);
  }

  /** For a Kafka listener, or else for HTTP. null if JWTs are not accepted. */
  jwtOf(listener?: string): JwtValidator | null {
    const settings = readJwtSettings(this.#properties, listener);
    if (settings === null) return null;
    const { jwksUrl, issuer, refreshMs } = settings;
    const source = JSON.stringify([jwksUrl, issuer, refreshMs]);
    const keys = this.#keys.getOrInsertComputed(
      source,
      () => new ProviderKeys(settings, this.#fetchFor(jwksUrl ?? issuer), this.#logger),
    );
    return jwtValidator(settings, keys);
  }

  /** null if console sign-in is not configured. */
  signIn(): OidcSettings | null {
    const settings = readSignInSettings(this.#properties);
    if (settings === null) return null;
    const inConsole = settings.claims.usernameClaim;
    const inJwts = readJwtSettings(this.#properties)?.claims.usernameClaim ?? inConsole;
    if (inJwts !== inConsole) {
      this.#logger(
        "warn",
        `users are named by the claim "${inConsole}" in the console, but by "${inJwts}" in JWTs; for one name, ` +
          "give vitrine.oidc.username.claim and sasl.oauthbearer.sub.claim.name the same value",
      );
    }
    return { ...settings, fetch: this.#fetchFor(settings.issuerUrl.href) };
  }

  close(): void {
    for (const keys of this.#keys.values()) keys.close();
  }

  #fetchFor(url: string): typeof fetch {
    const { protocol, origin } = new URL(url);
    const store = protocol === "https:" ? (this.#jaasTrustStore(origin) ?? this.#ownTrustStore()) : null;
    // Requests are rare, so reading the store for each one is the simplest way to follow a renewed CA.
    return store === null ? fetch : async (...request) => tlsFetch({ ca: trustedCertificates(store)! })(...request);
  }

  #ownTrustStore(): TlsSettings | null {
    const store = (name: string) => this.#properties.get(`vitrine.oidc.${name}`);
    try {
      return trustedCertificates(store) === null ? null : store;
    } catch (error) {
      if (!(error instanceof TlsSettingError)) throw error;
      throw new ListenerSettingError(error.message.replaceAll(/(?<=^| )ssl\.truststore\./g, "vitrine.oidc.$&"));
    }
  }

  /** Kafka's way to name the store. It applies to every request to the server that has that listener's keys. */
  #jaasTrustStore(origin: string): TlsSettings | null {
    for (const [name, entry] of this.#properties) {
      const listener = JAAS_SETTING.exec(name)?.[1];
      const jwt = listener === undefined ? null : readJwtSettings(this.#properties, listener);
      if (jwt === null || new URL(jwt.jwksUrl ?? jwt.issuer).origin !== origin) continue;
      const options = jaasOptions(entry);
      const store = (option: string) => options.get(option);
      try {
        if (trustedCertificates(store) !== null) return store;
      } catch (error) {
        if (!(error instanceof TlsSettingError)) throw error;
        // A stored configuration may have these options from a release that ignored them, and must still start.
        this.#logger("warn", `the trust store in ${name} is ignored: ${error.message}`);
      }
    }
    return null;
  }
}
