/**
 * Signs requests as standardwebhooks.com specifies, so that a receiver with the secret can verify their origin and
 * integrity.
 */
import { createHmac } from "node:crypto";

const PREFIX = "whsec_";

export function checkSecret(secret: string): string | null {
  const key = Buffer.from(secret.replace(PREFIX, ""), "base64");
  return key.length >= 24 && key.length <= 64
    ? null
    : "must be 24 to 64 random bytes in base64, for example whsec_ followed by the output of openssl rand -base64 32";
}

export function signedHeaders(
  secret: string,
  id: string,
  timeS: number,
  body: string | Uint8Array,
): Record<string, string> {
  const key = Buffer.from(secret.replace(PREFIX, ""), "base64");
  const signature = createHmac("sha256", key).update(`${id}.${timeS}.`).update(body).digest("base64");
  return { "webhook-id": id, "webhook-timestamp": String(timeS), "webhook-signature": `v1,${signature}` };
}
