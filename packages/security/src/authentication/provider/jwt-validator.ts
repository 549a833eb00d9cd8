/** Validates the JWTs of an identity provider against its key set, for OAUTHBEARER and for HTTP. */
import type { JSONWebKeySet, JWTVerifyGetKey } from "jose";
import { checkClaims, type ClaimRules, type ProviderUser } from "./claims.ts";
import type { KeySettings, ProviderKeys } from "./provider-keys.ts";
import { tokenKindOf } from "./token-kind.ts";

export interface JwtSettings extends KeySettings {
  /** `sasl.oauthbearer.expected.audience`: a token must name one of them. */
  readonly audiences: readonly string[];
  readonly claims: ClaimRules;
  /** `vitrine.oidc.accept.id.tokens`. */
  readonly acceptsIdTokens: boolean;
  /** `sasl.oauthbearer.clock.skew.seconds`. */
  readonly clockSkewSeconds: number;
}

export type JwtResult =
  | ({ readonly ok: true; readonly expiresMs: number; readonly issuedMs?: number } & ProviderUser)
  /** The reason never contains the token. `isRetriable`: the token may be valid, but there are no keys to check it. */
  | { readonly ok: false; readonly reason: string; readonly isRetriable?: boolean };

export type JwtValidator = (token: string) => Promise<JwtResult>;

const NO_KEYS = new Error("the identity provider's signing keys could not be loaded; the server's log has the reason");

/** Loads `jose` on first use. The returned function never rejects. */
export function jwtValidator(settings: JwtSettings, keys: ProviderKeys): JwtValidator {
  let imported: { readonly set: JSONWebKeySet; readonly find: JWTVerifyGetKey } | undefined;
  const knownKey: JWTVerifyGetKey = async (...token) => {
    const { createLocalJWKSet } = await import("jose");
    const set = keys.current;
    if (set === null) throw NO_KEYS;
    if (imported?.set !== set) imported = { set, find: createLocalJWKSet(set) };
    return imported.find(...token);
  };
  const keyOf: JWTVerifyGetKey = async (...token) => {
    try {
      return await knownKey(...token);
    } catch {
      await keys.reload();
      return knownKey(...token);
    }
  };
  return async (token) => {
    try {
      const { jwtVerify } = await import("jose");
      const { payload, protectedHeader } = await jwtVerify(token, keyOf, {
        issuer: settings.issuer,
        audience: [...settings.audiences],
        clockTolerance: settings.clockSkewSeconds,
        requiredClaims: ["exp", "iat"],
      });
      const kind = tokenKindOf(protectedHeader.typ, payload);
      if (kind === "ID" && !settings.acceptsIdTokens)
        return {
          ok: false,
          reason: "it is an ID token; send an access token, or set vitrine.oidc.accept.id.tokens=true",
        };
      if (kind !== "ID" && kind !== "access")
        return { ok: false, reason: `it is a ${kind} token; send an access token` };
      const user = checkClaims(payload, settings.claims);
      return user.ok ? { ...user, expiresMs: payload.exp! * 1_000, issuedMs: payload.iat! * 1_000 } : user;
    } catch (error) {
      const reason = error instanceof Error ? error.message : "the token is invalid";
      return { ok: false, reason, isRetriable: error === NO_KEYS };
    }
  };
}
