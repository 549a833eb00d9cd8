/**
 * Passwords are stored only as SCRAM credentials (RFC 5802, section 3), which also verify PLAIN and HTTP logins. PBKDF2
 * runs in Node's thread pool, so logins do not block the event loop.
 */
import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

export interface StoredPassword {
  /** Kafka's number: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512. */
  readonly mechanism: number;
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

/** A password in the form that AlterUserScramCredentials takes. */
export interface SaltedPassword extends Pick<StoredPassword, "mechanism" | "salt" | "iterations"> {
  readonly saltedPassword: Uint8Array;
}

export const SCRAM_MECHANISMS = [1, 2] as const;
/** Kafka's default. Clients repeat this work for every connection. */
export const SCRAM_ITERATIONS = 4_096;
export const SCRAM_SALT_BYTES = 24;

const derive = promisify(pbkdf2);

/** Throws for an unknown mechanism. */
export function scramHash(mechanism: number): { readonly name: "sha256" | "sha512"; readonly sizeBytes: number } {
  if (mechanism === 1) return { name: "sha256", sizeBytes: 32 };
  if (mechanism === 2) return { name: "sha512", sizeBytes: 64 };
  throw new TypeError(`unknown SCRAM mechanism ${mechanism}`);
}

/** The two stored keys. They can verify a client's proof but not create one. */
export function scramKeys(
  mechanism: number,
  saltedPassword: Uint8Array,
): Pick<StoredPassword, "storedKey" | "serverKey"> {
  const { name } = scramHash(mechanism);
  const hmac = (text: string) => createHmac(name, saltedPassword).update(text).digest();
  const storedKey = createHash(name).update(hmac("Client Key")).digest();
  return { storedKey: new Uint8Array(storedKey), serverKey: new Uint8Array(hmac("Server Key")) };
}

export async function saltPassword(
  password: string,
  mechanism: number,
  salt: Uint8Array = randomBytes(SCRAM_SALT_BYTES),
  iterations: number = SCRAM_ITERATIONS,
): Promise<SaltedPassword> {
  const { name, sizeBytes } = scramHash(mechanism);
  return { mechanism, salt, iterations, saltedPassword: await derive(password, salt, iterations, sizeBytes, name) };
}

/**
 * Whether the password matches one of a user's credentials. It does the same work for a mechanism without a
 * credential, so that the duration does not reveal which users exist.
 */
export async function verifyPassword(password: string, credentials: readonly StoredPassword[]): Promise<boolean> {
  let isCorrect = false;
  for (const mechanism of SCRAM_MECHANISMS) {
    const stored = credentials.find((credential) => credential.mechanism === mechanism);
    const { saltedPassword } = await saltPassword(password, mechanism, stored?.salt, stored?.iterations);
    const { storedKey } = scramKeys(mechanism, saltedPassword);
    if (stored?.storedKey.length === storedKey.length && timingSafeEqual(stored.storedKey, storedKey)) isCorrect = true;
  }
  return isCorrect;
}

/** 144 random bits, in characters that need no quoting in a shell, a URL or a properties file. */
export function generatePassword(): string {
  return randomBytes(18).toString("base64").replaceAll("+", "x").replaceAll("/", "y");
}
