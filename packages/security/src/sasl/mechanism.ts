/** The server side of a SASL mechanism. Messages are text, because all supported mechanisms use UTF-8. */
import type { SsoClaims } from "@vitrine/core";

export const SASL_SERVER_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"] as const;
export type SaslMechanismName = (typeof SASL_SERVER_MECHANISMS)[number];

/** What a client presented. The caller verifies it, because that takes time and counts towards the login limit. */
export type SaslClaim =
  | { readonly type: "password"; readonly user: string; readonly password: string }
  | { readonly type: "token"; readonly token: string }
  /** `storedKey` identifies the credential that the proof was checked against. */
  | { readonly type: "proof"; readonly user: string; readonly isCorrect: boolean; readonly storedKey: Uint8Array };

/** `message` is sent to the client. `detail` is only logged, so it may reveal whether a user exists. */
export interface SaslRejection {
  readonly message: string;
  readonly detail?: string;
}

export type SaslVerification =
  /** `validForMs` is what remains of a token's lifetime, and may be negative. */
  | {
      readonly type: "accepted";
      readonly user: string;
      readonly validForMs?: number;
      readonly sso?: SsoClaims | undefined;
    }
  /** "limited": the claim was not checked, because of earlier failures. */
  | ({ readonly type: "invalid" | "limited" } & SaslRejection);

export type MechanismStep =
  | { readonly type: "challenge"; readonly message: string }
  | { readonly type: "verify"; readonly claim: SaslClaim }
  | { readonly type: "done"; readonly message: string }
  | ({ readonly type: "failed" } & SaslRejection);

export interface ServerMechanism {
  receive(message: string): MechanismStep;
  /** Continues after a "verify" step. */
  verified(verification: SaslVerification): MechanismStep;
}

export const OTHER_IDENTITY: MechanismStep = {
  type: "failed",
  message: "the authorization id must be empty or equal to the user name",
};

export function malformed(what: string): MechanismStep {
  return { type: "failed", message: `malformed ${what}` };
}

/** Ends a mechanism whose last server message, on success, is `message`. */
export function concluded(verification: SaslVerification, message = ""): MechanismStep {
  return verification.type === "accepted" ? { type: "done", message } : { ...verification, type: "failed" };
}

/** Decodes a `saslname` (RFC 5802, section 5.1); null if it is invalid. */
export function readSaslName(text: string): string | null {
  if (text === "" || /\0|=(?!2C|3D)/.test(text)) return null;
  return text.replaceAll("=2C", ",").replaceAll("=3D", "=");
}
