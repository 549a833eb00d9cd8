/** Reads the identity provider's settings: `vitrine.oidc.*` and Kafka's `sasl.oauthbearer.*`. No I/O. */
import type { ClaimRules, JwtSettings } from "@vitrine/security/authentication";
import { isLoopback } from "@vitrine/core";
import type { OidcSettings } from "@vitrine/http-api/security";
import { groupRolesIn, groupsIn, ROLE_GROUP_SETTINGS } from "@vitrine/security";
import { itemsOf, ListenerSettingError, listenerSettings, type Properties } from "./protocols.ts";

const PREFIX = "vitrine.oidc.";
const NAMES = [
  "issuer.url",
  "client.id",
  "client.secret",
  "redirect.url",
  "scopes",
  "username.claim",
  "groups.claim",
  "allowed.groups",
  "service.subjects",
  "accept.id.tokens",
  "api.token.max.days",
  "ssl.truststore.location",
  "ssl.truststore.password",
  "ssl.truststore.certificates",
  "ssl.truststore.type",
] as const;

/** Other names are reported as unknown: a misspelled `allowed.groups` would admit every user. */
export const PROVIDER_SETTINGS = new Set([...NAMES.map((name) => PREFIX + name), ...ROLE_GROUP_SETTINGS]);

/** For a Kafka listener, or else for HTTP. null if JWTs are not accepted. Throws ListenerSettingError. */
export function readJwtSettings(properties: Properties, listener?: string): JwtSettings | null {
  const settings =
    listener === undefined
      ? (name: string) => properties.get(name)
      : listenerSettings(properties, listener, "OAUTHBEARER");
  const setting = (name: string) => settings(`sasl.oauthbearer.${name}`) || null;
  const jwksUrl = setting("jwks.endpoint.url");
  const issuerUrl = urlOf(properties, "issuer.url");
  const issuer = setting("expected.issuer") ?? textOf(properties, "issuer.url");
  const isOwnIssuer = issuerUrl !== null && URL.parse(issuer ?? "")?.href === issuerUrl.href;
  const audiences = itemsOf(setting("expected.audience") ?? "");
  if (jwksUrl === null && (!isOwnIssuer || audiences.length === 0)) return null;
  if (jwksUrl !== null && !/^(?:https?|file):$/.test(URL.parse(jwksUrl)?.protocol ?? ""))
    throw new ListenerSettingError("sasl.oauthbearer.jwks.endpoint.url must be an https:, http: or file: URL");
  // Kafka only warns, and then accepts the provider's tokens for every other application and tenant.
  if (issuer === null || audiences.length === 0) {
    throw new ListenerSettingError(
      "sasl.oauthbearer.jwks.endpoint.url requires sasl.oauthbearer.expected.issuer and " +
        "sasl.oauthbearer.expected.audience; set both",
    );
  }
  // ID1: at another provider, users may be able to edit the console's claim.
  const usernameClaim = setting("sub.claim.name") ?? (issuerUrl === null || isOwnIssuer ? null : "sub");
  const fallback = { fallbackClaim: "sub", serviceSubjects: itemsOf(textOf(properties, "service.subjects") ?? "") };
  const idTokens = textOf(properties, "accept.id.tokens")?.toLowerCase() ?? "false";
  if (idTokens !== "true" && idTokens !== "false")
    throw new ListenerSettingError(`${PREFIX}accept.id.tokens must be true or false, not ${idTokens}`);
  return {
    jwksUrl,
    issuer,
    audiences,
    claims: { ...claimRules(properties), ...(usernameClaim === null ? fallback : { usernameClaim }) },
    acceptsIdTokens: idTokens === "true",
    clockSkewSeconds: Number(setting("clock.skew.seconds") ?? 30),
    refreshMs: Number(setting("jwks.endpoint.refresh.ms") ?? 3_600_000),
  };
}

/** null if console sign-in is not configured. Throws ListenerSettingError. */
export function readSignInSettings(properties: Properties): Omit<OidcSettings, "fetch"> | null {
  const issuerUrl = urlOf(properties, "issuer.url");
  const clientId = textOf(properties, "client.id");
  if (clientId === null && (issuerUrl === null || readJwtSettings(properties) !== null)) return null;
  if (issuerUrl === null || clientId === null)
    throw new ListenerSettingError(`${PREFIX}issuer.url and ${PREFIX}client.id are both required for OIDC sign-in`);
  const days = textOf(properties, "api.token.max.days") ?? "30";
  if (!/^\d+$/.test(days) || Number(days) > 3_650)
    throw new ListenerSettingError(`${PREFIX}api.token.max.days must be an integer from 0 to 3650, not ${days}`);
  return {
    issuerUrl,
    clientId,
    clientSecret: textOf(properties, "client.secret"),
    redirectUrl: urlOf(properties, "redirect.url"),
    scopes: textOf(properties, "scopes")?.split(/[\s,]+/) ?? null,
    claims: claimRules(properties),
    apiTokenMaxDays: Number(days),
  };
}

function claimRules(properties: Properties): ClaimRules {
  const allowedGroups = groupsIn(textOf(properties, "allowed.groups") ?? "");
  return {
    usernameClaim: textOf(properties, "username.claim") ?? "sub",
    groupsClaim: textOf(properties, "groups.claim") ?? "groups",
    allowedGroups,
    knownGroups: [...new Set([...allowedGroups, ...groupRolesIn(properties).keys()])],
  };
}

function textOf(properties: Properties, name: (typeof NAMES)[number]): string | null {
  return properties.get(PREFIX + name)?.trim() || null;
}

function urlOf(properties: Properties, name: "issuer.url" | "redirect.url"): URL | null {
  const text = textOf(properties, name);
  if (text === null) return null;
  const url = URL.parse(text);
  if (url?.protocol === "https:" || (url?.protocol === "http:" && isLoopback(url.hostname))) return url;
  throw new ListenerSettingError(`${PREFIX}${name} must be an https URL, or an http URL on this machine, not ${text}`);
}
