/** Reads the `sasl.oauthbearer.*` settings that validate JWTs. No I/O. */
import type { JwtSettings } from "@vitrine/authentication";
import { itemsOf, ListenerSettingError } from "./protocols.ts";

/** null without a JWKS URL. Throws ListenerSettingError. */
export function readJwtSettings(settings: (name: string) => string | undefined): JwtSettings | null {
  const setting = (name: string) => settings(`sasl.oauthbearer.${name}`) || undefined;
  const jwksUrl = setting("jwks.endpoint.url");
  if (jwksUrl === undefined) return null;
  if (!/^(?:https?|file):$/.test(URL.parse(jwksUrl)?.protocol ?? ""))
    throw new ListenerSettingError("sasl.oauthbearer.jwks.endpoint.url must be an https:, http: or file: URL");
  const issuer = setting("expected.issuer");
  const audiences = itemsOf(setting("expected.audience"));
  // Kafka only warns, and then accepts the provider's tokens for every other application and tenant.
  if (issuer === undefined || audiences.length === 0) {
    throw new ListenerSettingError(
      "sasl.oauthbearer.jwks.endpoint.url requires sasl.oauthbearer.expected.issuer and " +
        "sasl.oauthbearer.expected.audience; set both",
    );
  }
  return {
    jwksUrl,
    issuer,
    audiences,
    subjectClaim: setting("sub.claim.name") ?? "sub",
    clockSkewSeconds: Number(setting("clock.skew.seconds") ?? 30),
    refreshMs: Number(setting("jwks.endpoint.refresh.ms") ?? 3_600_000),
  };
}
