/** OAUTHBEARER (RFC 7628), SA25 and SA26. */
import { userNames } from "@vitrine/core";
import { concluded, malformed, type MechanismStep, OTHER_IDENTITY, readSaslName } from "./mechanism.ts";
import type { SaslVerification, ServerMechanism } from "./mechanism.ts";

const SEPARATOR = "\u0001";
const PAIRS_MAX = 64;
const HEADER = /^n,(?:a=([^,]+))?,$/;
const PAIR = /^[A-Za-z]+=[ -~\t\r\n]+$/;
const BEARER = /^auth=bearer +([\w.~+/-]+=*)$/i;

export class OAuthBearerServer implements ServerMechanism {
  #authorizationId: string | null = null;
  /** Reported once the client has acknowledged the error challenge. */
  #failure: MechanismStep | null = null;

  receive(message: string): MechanismStep {
    if (this.#failure !== null) return this.#failure;
    const isTerminated = message.endsWith(SEPARATOR + SEPARATOR);
    const [header = "", ...pairs] = message.slice(0, -2).split(SEPARATOR, PAIRS_MAX + 2);
    const found = HEADER.exec(header);
    const [auth = "", repeated] = pairs.filter((pair) => pair.startsWith("auth="));
    const token = BEARER.exec(auth)?.[1];
    const arePairsValid = pairs.length <= PAIRS_MAX && repeated === undefined && pairs.every((pair) => PAIR.test(pair));
    if (!isTerminated || found === null || token === undefined || !arePairsValid)
      return malformed("OAUTHBEARER message");
    if (found[1] !== undefined) this.#authorizationId = readSaslName(found[1]) ?? "";
    return { type: "verify", claim: { type: "token", token } };
  }

  verified(verification: SaslVerification): MechanismStep {
    if (verification.type === "invalid") {
      this.#failure = concluded(verification);
      return { type: "challenge", message: '{"status":"invalid_token"}' };
    }
    const isOther =
      verification.type === "accepted" &&
      !userNames(verification.user, verification.sso).includes(this.#authorizationId ?? verification.user);
    return isOther ? OTHER_IDENTITY : concluded(verification);
  }
}
