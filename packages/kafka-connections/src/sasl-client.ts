/** The client side of Kafka's SASL mechanisms: PLAIN (RFC 4616) and SCRAM (RFC 5802, RFC 7677). */
import { createHash, createHmac, pbkdf2Sync, randomBytes, timingSafeEqual } from "node:crypto";

export const SASL_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
export type SaslMechanism = (typeof SASL_MECHANISMS)[number];

export interface SaslCredentials {
  /** Default: PLAIN. */
  readonly mechanism?: SaslMechanism;
  readonly user: string;
  readonly secret: string;
}

/** The client's side of a SASL exchange. */
export interface SaslClient {
  /** The initial message. */
  begin(): Uint8Array;
  /** The next message, or null once the exchange has succeeded. Throws `SaslError` if the server cannot be verified. */
  next(challenge: Uint8Array): Uint8Array | null;
}

/** The server violated the mechanism's protocol or failed to prove that it knows the password. */
export class SaslError extends Error {
  override readonly name = "SaslError";
}

/** `nonce` is random, unless a test supplies one from a known exchange. */
export function saslClient(
  credentials: SaslCredentials,
  nonce: string = randomBytes(18).toString("base64"),
): SaslClient {
  const { mechanism = "PLAIN" } = credentials;
  if (mechanism === "PLAIN") {
    const token = Buffer.from(`\0${credentials.user}\0${credentials.secret}`);
    return { begin: () => token, next: () => null };
  }
  return new ScramClient(mechanism === "SCRAM-SHA-256" ? "sha256" : "sha512", credentials, nonce);
}

/** More than any broker asks for (Kafka: 4,096 to 16,384); the work is ours. */
const ITERATIONS_MAX = 100_000;

class ScramClient implements SaslClient {
  readonly #hash: "sha256" | "sha512";
  readonly #secret: string;
  readonly #nonce: string;
  readonly #firstBare: string;
  /** What the other side has to sign with, once it was asked to. */
  #expected: Buffer | null = null;

  constructor(hash: "sha256" | "sha512", { user, secret }: SaslCredentials, nonce: string) {
    this.#hash = hash;
    this.#nonce = nonce;
    this.#secret = secret;
    this.#firstBare = `n=${user.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=${this.#nonce}`;
  }

  begin(): Uint8Array {
    return Buffer.from(`n,,${this.#firstBare}`);
  }

  next(challenge: Uint8Array): Uint8Array | null {
    const text = Buffer.from(challenge).toString("utf8");
    return this.#expected === null ? this.#prove(text) : this.#believe(text, this.#expected);
  }

  #prove(serverFirst: string): Uint8Array {
    const fields = fieldsOf(serverFirst);
    const nonce = fields.get("r") ?? "";
    const salt = fields.get("s") ?? "";
    const iterations = Number(fields.get("i"));
    if (!nonce.startsWith(this.#nonce) || nonce === this.#nonce)
      throw new SaslError("the broker's nonce does not start with the client's nonce");
    if (!Number.isInteger(iterations) || iterations < 1 || iterations > ITERATIONS_MAX)
      throw new SaslError(`the broker sent an invalid SCRAM iteration count: ${fields.get("i") ?? "none"}`);
    const length = this.#hash === "sha256" ? 32 : 64;
    const salted = pbkdf2Sync(this.#secret, Buffer.from(salt, "base64"), iterations, length, this.#hash);
    const hmac = (key: Uint8Array, data: string) => createHmac(this.#hash, key).update(data).digest();
    const clientKey = hmac(salted, "Client Key");
    const storedKey = createHash(this.#hash).update(clientKey).digest();
    const finalBare = `c=${Buffer.from("n,,").toString("base64")},r=${nonce}`;
    const signed = `${this.#firstBare},${serverFirst},${finalBare}`;
    const signature = hmac(storedKey, signed);
    const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!));
    this.#expected = hmac(hmac(salted, "Server Key"), signed);
    return Buffer.from(`${finalBare},p=${proof.toString("base64")}`);
  }

  #believe(serverFinal: string, expected: Buffer): null {
    const fields = fieldsOf(serverFinal);
    const error = fields.get("e");
    if (error !== undefined) throw new SaslError(error);
    const told = Buffer.from(fields.get("v") ?? "", "base64");
    if (told.length !== expected.length || !timingSafeEqual(told, expected))
      throw new SaslError("the broker's SCRAM signature is invalid, so its identity cannot be verified");
    return null;
  }
}

function fieldsOf(message: string): Map<string, string> {
  return new Map(message.split(",").map((field) => [field.slice(0, 1), field.slice(2)]));
}
