/** The `vitrine.oidc.*` settings, for signing in to the console with an OpenID Connect provider. */
import { isLoopback } from "@vitrine/core";

export interface OidcSettings {
  readonly issuerUrl: URL;
  readonly clientId: string;
  /** null for a public client. */
  readonly clientSecret: string | null;
  /** null: `/oidc/callback` at the address that the browser used. */
  readonly redirectUrl: URL | null;
  /** Separated by spaces. */
  readonly scope: string;
  readonly usernameClaim: string;
}

/** null if no issuer is set. Throws if a setting is invalid. */
export function oidcSettingsOf(properties: ReadonlyMap<string, string>): OidcSettings | null {
  const setting = (name: string) => properties.get(`vitrine.oidc.${name}`)?.trim() || null;
  const url = (name: string) => {
    const text = setting(name);
    if (text === null) return null;
    const parsed = URL.parse(text);
    if (parsed?.protocol === "https:" || (parsed?.protocol === "http:" && isLoopback(parsed.hostname))) return parsed;
    throw new Error(`vitrine.oidc.${name} must be an https URL, or an http URL on this machine, not ${text}`);
  };
  const issuerUrl = url("issuer.url");
  const clientId = setting("client.id");
  if (issuerUrl === null && clientId === null) return null;
  if (issuerUrl === null || clientId === null)
    throw new Error("vitrine.oidc.issuer.url and vitrine.oidc.client.id are both required for OIDC sign-in");
  const scopes = (setting("scopes") ?? "profile email").split(/[\s,]+/);
  return {
    issuerUrl,
    clientId,
    clientSecret: setting("client.secret"),
    redirectUrl: url("redirect.url"),
    scope: [...new Set(["openid", ...scopes])].join(" "),
    usernameClaim: setting("username.claim") ?? "sub",
  };
}
