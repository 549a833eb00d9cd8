/** SCRAM (RFC 5802, RFC 7677), SA21 to SA24. */
import { concluded, malformed, type MechanismStep, OTHER_IDENTITY, readSaslName } from "./mechanism.ts";
import type { SaslVerification, ServerMechanism } from "./mechanism.ts";

export interface ScramSecret {
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

/** The primitives and credentials of one hash function. */
export interface ScramPorts {
  /** For an unknown user, a stable substitute that no password matches (SA22). */
  secretOf(user: string): ScramSecret;
  /** Random printable characters without a comma. */
  nonce(): string;
  hash(bytes: Uint8Array): Uint8Array;
  hmac(key: Uint8Array, text: string): Uint8Array;
  /** In constant time. */
  isEqual(a: Uint8Array, b: Uint8Array): boolean;
  /** A string is encoded as UTF-8 first. */
  toBase64(data: Uint8Array | string): string;
  fromBase64(text: string): Uint8Array;
}

interface Exchange {
  readonly user: string;
  readonly secret: ScramSecret;
  readonly header: string;
  readonly clientNonce: string;
  readonly nonce: string;
  /** The first two parts of the signed message. */
  readonly transcript: string;
}

const MESSAGE_CHARACTERS_MAX = 8_192;
const CLIENT_FIRST = /^(n,(?:a=([^,]+))?,)(n=([^,]+),r=([!-+\--~]+)((?:,[A-Za-z]+=[^,]+)*))$/;
const CLIENT_FINAL = /^(c=([^,]+),r=([^,]+)(?:,[A-Za-z]+=[^,]+)*),p=([A-Za-z0-9+/]+={0,2})$/;

export class ScramServer implements ServerMechanism {
  readonly #ports: ScramPorts;
  #exchange: Exchange | null = null;
  /** Set only by a correct proof. */
  #serverFinal: string | null = null;

  constructor(ports: ScramPorts) {
    this.#ports = ports;
  }

  receive(message: string): MechanismStep {
    if (message.length > MESSAGE_CHARACTERS_MAX) return malformed("SCRAM message: it is too long");
    return this.#exchange === null ? this.#first(message) : this.#final(message, this.#exchange);
  }

  verified(verification: SaslVerification): MechanismStep {
    if (verification.type === "accepted" && this.#serverFinal === null) return malformed("SCRAM proof");
    return concluded(verification, this.#serverFinal ?? "");
  }

  #first(message: string): MechanismStep {
    const [, header, authorizationId, bare, name = "", clientNonce, extensions] = CLIENT_FIRST.exec(message) ?? [];
    const user = readSaslName(name);
    if (user === null || header === undefined || clientNonce === undefined) return malformed("first SCRAM message");
    if (authorizationId !== undefined && authorizationId !== name) return OTHER_IDENTITY;
    if (/,tokenauth=true(?:,|$)/i.test(extensions!))
      return { type: "failed", message: "delegation tokens are not supported" };
    const secret = this.#ports.secretOf(user);
    const nonce = clientNonce + this.#ports.nonce();
    const serverFirst = `r=${nonce},s=${this.#ports.toBase64(secret.salt)},i=${secret.iterations}`;
    this.#exchange = { user, secret, header, clientNonce, nonce, transcript: `${bare},${serverFirst}` };
    return { type: "challenge", message: serverFirst };
  }

  #final(message: string, { user, secret, header, clientNonce, nonce, transcript }: Exchange): MechanismStep {
    const ports = this.#ports;
    const [, withoutProof, binding, echoed, encodedProof] = CLIENT_FINAL.exec(message) ?? [];
    if (encodedProof === undefined || binding !== ports.toBase64(header)) return malformed("final SCRAM message");
    // librdkafka before 2.6.1 repeats its own nonce in front (SA23).
    if (echoed !== nonce && echoed !== clientNonce + nonce)
      return { type: "failed", message: "the SCRAM nonce is not the one that the broker sent" };
    const signed = `${transcript},${withoutProof}`;
    const proof = ports.fromBase64(encodedProof);
    const clientKey = ports.hmac(secret.storedKey, signed).map((byte, index) => byte ^ (proof[index] ?? 0));
    const isCorrect = ports.isEqual(ports.hash(clientKey), secret.storedKey) && proof.length === clientKey.length;
    const serverFinal = `v=${ports.toBase64(ports.hmac(secret.serverKey, signed))}`;
    this.#serverFinal = isCorrect ? serverFinal : null;
    return { type: "verify", claim: { type: "proof", user, isCorrect, storedKey: secret.storedKey } };
  }
}
