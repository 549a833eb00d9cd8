/** Short-lived claims that any process of a cluster can verify, because they are signed with the cluster secret. */
import { createHmac, timingSafeEqual } from "node:crypto";

export interface Expiring {
  /** Wall clock, milliseconds since 1970. */
  readonly expiresMs: number;
}

/** The purpose is signed too, so that claims issued for one use are invalid for another. The claims stay readable. */
export function signClaims(secret: string, purpose: string, claims: Expiring): string {
  const payload = Buffer.from(JSON.stringify(claims)).toString("base64url");
  return `${payload}.${signatureOf(secret, purpose, payload)}`;
}

/** null if the signature is wrong or the claims have expired. Nothing is parsed before the signature is checked. */
export function verifyClaims(secret: string, purpose: string, signed: string, nowMs = Date.now()): Expiring | null {
  const dot = signed.indexOf(".");
  const payload = signed.slice(0, Math.max(0, dot));
  const given = Buffer.from(signed.slice(dot + 1));
  const expected = Buffer.from(signatureOf(secret, purpose, payload));
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return null;
  const claims = JSON.parse(Buffer.from(payload, "base64url").toString("utf8")) as Expiring;
  return claims.expiresMs > nowMs ? claims : null;
}

function signatureOf(secret: string, purpose: string, payload: string): string {
  return createHmac("sha256", secret).update(`${purpose}\n${payload}`).digest("base64url");
}
