/** The client side of Kafka's SASL mechanisms: PLAIN (RFC 4616), SCRAM (RFC 5802, 7677) and OAUTHBEARER (RFC 7628). */
import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

export const PASSWORD_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
export type PasswordMechanism = (typeof PASSWORD_MECHANISMS)[number];

export interface PasswordCredentials {
  /** Default: PLAIN. */
  readonly mechanism?: PasswordMechanism;
  readonly user: string;
  readonly secret: string;
}

export interface TokenSource {
  /** Called for each new connection. Rejects with a message that contains no secret. */
  get(): Promise<string>;
  /** A broker rejected the token, so it should not be reused. */
  discard?(token: string): void;
}

export interface BearerCredentials {
  readonly mechanism: "OAUTHBEARER";
  readonly tokens: TokenSource;
  /** SASL extensions (KIP-342). */
  readonly extensions?: ReadonlyMap<string, string>;
}

export type SaslCredentials = PasswordCredentials | BearerCredentials;

/** The client's side of a SASL exchange. A rejection fails the authentication. */
export interface SaslClient {
  /** The initial message. */
  begin(): Promise<Uint8Array>;
  /** The next message, or null once the exchange has succeeded. */
  next(challenge: Uint8Array): Promise<Uint8Array | null>;
}

/** `nonce` is random, unless a test supplies one from a known exchange. */
export function saslClient(
  credentials: SaslCredentials,
  nonce: string = randomBytes(18).toString("base64"),
): SaslClient {
  if (credentials.mechanism === "OAUTHBEARER") return bearerClient(credentials);
  const { mechanism = "PLAIN" } = credentials;
  if (mechanism === "PLAIN") {
    const token = Buffer.from(`\0${credentials.user}\0${credentials.secret}`);
    return { begin: () => Promise.resolve(token), next: () => Promise.resolve(null) };
  }
  return new ScramClient(mechanism === "SCRAM-SHA-256" ? "sha256" : "sha512", credentials, nonce);
}

/** RFC 6750. Any other character could end the field and start an extension. */
const BEARER_TOKEN = /^[\w.~+/-]+=*$/;
const SEPARATOR = "\u0001";
const STATUS_CHARACTERS_MAX = 200;

function bearerClient({ tokens, extensions = new Map<string, string>() }: BearerCredentials): SaslClient {
  let token = "";
  return {
    async begin() {
      token = await tokens.get();
      if (!BEARER_TOKEN.test(token)) throw new Error("the token contains characters that a bearer token cannot have");
      const fields = [`auth=Bearer ${token}`, ...Array.from(extensions, ([name, value]) => `${name}=${value}`)];
      return Buffer.from(["n,,", ...fields, "", ""].join(SEPARATOR));
    },
    async next(challenge) {
      if (challenge.length === 0) return null;
      tokens.discard?.(token);
      const status = Buffer.from(challenge).toString("utf8").replaceAll(token, "[hidden]");
      throw new Error(`the broker rejected the token: ${status.slice(0, STATUS_CHARACTERS_MAX)}`);
    },
  };
}

/** Bounds the work that a broker can demand. Kafka uses 4,096 to 16,384. */
const ITERATIONS_MAX = 100_000;

type Hash = "sha256" | "sha512";

/** All brokers send the same salt, so the connections of one user share one key derivation. */
const saltedPasswords = new WeakMap<PasswordCredentials, { readonly input: string; readonly key: Promise<Buffer> }>();

function saltedPassword(credentials: PasswordCredentials, hash: Hash, salt: string, iterations: number) {
  const input = `${iterations},${salt}`;
  const cached = saltedPasswords.get(credentials);
  if (cached?.input === input) return cached.key;
  const length = hash === "sha256" ? 32 : 64;
  const key = promisify(pbkdf2)(credentials.secret, Buffer.from(salt, "base64"), iterations, length, hash);
  saltedPasswords.set(credentials, { input, key });
  return key;
}

class ScramClient implements SaslClient {
  readonly #hash: Hash;
  readonly #credentials: PasswordCredentials;
  readonly #nonce: string;
  readonly #firstBare: string;
  /** The server signature; null until the proof is sent. */
  #expected: Buffer | null = null;

  constructor(hash: Hash, credentials: PasswordCredentials, nonce: string) {
    this.#hash = hash;
    this.#nonce = nonce;
    this.#credentials = credentials;
    this.#firstBare = `n=${credentials.user.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=${this.#nonce}`;
  }

  begin(): Promise<Uint8Array> {
    return Promise.resolve(Buffer.from(`n,,${this.#firstBare}`));
  }

  async next(challenge: Uint8Array): Promise<Uint8Array | null> {
    const text = Buffer.from(challenge).toString("utf8");
    return this.#expected === null ? this.#prove(text) : verifyServer(text, this.#expected);
  }

  async #prove(serverFirst: string): Promise<Uint8Array> {
    const fields = fieldsOf(serverFirst);
    const nonce = fields.get("r") ?? "";
    const iterations = Number(fields.get("i"));
    if (!nonce.startsWith(this.#nonce) || nonce === this.#nonce)
      throw new Error("the broker's nonce does not start with the client's nonce");
    if (!Number.isInteger(iterations) || iterations < 1 || iterations > ITERATIONS_MAX)
      throw new Error(`the broker sent an invalid SCRAM iteration count: ${fields.get("i") ?? "none"}`);
    const salted = await saltedPassword(this.#credentials, this.#hash, fields.get("s") ?? "", iterations);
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
}

function verifyServer(serverFinal: string, expected: Buffer): null {
  const fields = fieldsOf(serverFinal);
  const error = fields.get("e");
  if (error !== undefined) throw new Error(error);
  const received = Buffer.from(fields.get("v") ?? "", "base64");
  if (received.length !== expected.length || !timingSafeEqual(received, expected))
    throw new Error("the broker's SCRAM signature is invalid, so its identity cannot be verified");
  return null;
}

function fieldsOf(message: string): Map<string, string> {
  return new Map(message.split(",").map((field) => [field.slice(0, 1), field.slice(2)]));
}
