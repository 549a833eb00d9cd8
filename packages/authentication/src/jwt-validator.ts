/** Validates the JWTs of an identity provider against its key set, for OAUTHBEARER and for HTTP. */
import { ownValue } from "@vitrine/core";
import type { JWTVerifyGetKey } from "jose";

export interface JwtSettings {
  /** `sasl.oauthbearer.jwks.endpoint.url`: an `https:`, `http:` or `file:` URL. */
  readonly jwksUrl: string;
  /** `sasl.oauthbearer.expected.issuer`. */
  readonly issuer: string;
  /** `sasl.oauthbearer.expected.audience`: a token must name one of them. */
  readonly audiences: readonly string[];
  /** `sasl.oauthbearer.sub.claim.name`. */
  readonly subjectClaim: string;
  /** `sasl.oauthbearer.clock.skew.seconds`. */
  readonly clockSkewSeconds: number;
  /** `sasl.oauthbearer.jwks.endpoint.refresh.ms`. */
  readonly refreshMs: number;
}

export type JwtResult =
  | { readonly ok: true; readonly subject: string; readonly expiresMs: number }
  /** The reason never contains the token. */
  | { readonly ok: false; readonly reason: string };

export type JwtValidator = (token: string) => Promise<JwtResult>;

/** A token with an unknown key id reloads the keys, but not more often than this. */
const RELOAD_COOLDOWN_MS = 5_000;
const FETCH_TIMEOUT_MS = 5_000;

/** Loads `jose` and the keys on first use. The returned function never rejects. */
export function jwtValidator(settings: JwtSettings): JwtValidator {
  let keys: Promise<JWTVerifyGetKey> | null = null;
  return async (token) => {
    try {
      const { jwtVerify } = await import("jose");
      const { payload } = await jwtVerify(token, await (keys ??= keySet(settings)), {
        issuer: settings.issuer,
        audience: [...settings.audiences],
        clockTolerance: settings.clockSkewSeconds,
        requiredClaims: ["exp", "iat"],
      });
      const subject = ownValue<unknown>(payload, settings.subjectClaim);
      if (typeof subject !== "string" || subject.trim() === "")
        return { ok: false, reason: `the token has no "${settings.subjectClaim}" claim` };
      return { ok: true, subject, expiresMs: payload.exp! * 1_000 };
    } catch (error) {
      return { ok: false, reason: error instanceof Error ? error.message : "the token is invalid" };
    }
  };
}

async function keySet({ jwksUrl, refreshMs }: JwtSettings): Promise<JWTVerifyGetKey> {
  const { createRemoteJWKSet, customFetch } = await import("jose");
  const url = new URL(jwksUrl);
  const readFile = async () => new Response(await (await import("node:fs/promises")).readFile(url));
  return createRemoteJWKSet(url, {
    cacheMaxAge: refreshMs,
    cooldownDuration: RELOAD_COOLDOWN_MS,
    timeoutDuration: FETCH_TIMEOUT_MS,
    ...(url.protocol === "file:" && { [customFetch]: readFile }),
  });
}
