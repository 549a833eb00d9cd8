/** Node's cryptography for the SCRAM state machine. */
import { createHash, createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { SCRAM_ITERATIONS, SCRAM_SALT_BYTES, scramHash } from "@vitrine/security/authentication";
import type { ScramPorts, ScramSecret } from "@vitrine/security";

const NONCE_BYTES = 16;

/**
 * `mechanism` is Kafka's number. An unknown user's salt is derived from `clusterSecret`, so that it is the same on
 * every broker and after a restart, like a real one.
 */
export function scramPorts(
  mechanism: number,
  clusterSecret: string,
  storedOf: (user: string) => ScramSecret | undefined,
): ScramPorts {
  const { name, sizeBytes } = scramHash(mechanism);
  const hmac = (key: Uint8Array | string, text: string) => createHmac(name, key).update(text).digest();
  const unmatchable = randomBytes(sizeBytes);
  return {
    secretOf(user) {
      const salt = hmac(clusterSecret, `scram-salt\0${user}`).subarray(0, SCRAM_SALT_BYTES);
      return storedOf(user) ?? { salt, iterations: SCRAM_ITERATIONS, storedKey: unmatchable, serverKey: unmatchable };
    },
    nonce: () => randomBytes(NONCE_BYTES).toString("hex"),
    hash: (bytes) => createHash(name).update(bytes).digest(),
    hmac,
    isEqual,
    toBase64: (data) => Buffer.from(data).toString("base64"),
    fromBase64: (text) => Buffer.from(text, "base64"),
  };
}

export function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}
