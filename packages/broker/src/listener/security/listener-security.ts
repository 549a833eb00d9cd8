/** How one listener authenticates its connections. */
import type { TlsSource } from "@vitrine/security/certificates";
import type { Principal } from "@vitrine/core";
import type { EnabledMechanism, SaslClaim, SaslVerification } from "@vitrine/security";

export interface ListenerSecurity {
  /** null: no TLS. */
  readonly tls: ListenerTls | null;
  /** null: no SASL. */
  readonly sasl: SaslAuthenticator | null;
  /** Identifies the caller before SASL. `subject` is the RFC 2253 name of its verified certificate, if any. */
  identify(host: string | undefined, subject: string | null): Caller | { readonly rejection: string };
}

export interface ListenerTls {
  readonly source: TlsSource;
  /** `ssl.client.auth`. */
  readonly clientAuth: "none" | "requested" | "required";
}

export interface Caller {
  readonly principal: Principal;
  /** False once the user of the connection's certificate was disabled or deleted. */
  readonly isCurrent?: () => boolean;
  /** Returns why this caller must not send a request, or null. */
  readonly checkRequest?: (apiKey: number, body: unknown) => string | null;
}

export interface SaslAuthenticator {
  readonly mechanisms: ReadonlyMap<string, EnabledMechanism>;
  /** `connection.failed.authentication.delay.ms`. */
  readonly failureDelayMs: number;
  /** `sasl.server.max.receive.size`. Default: the listener's `preAuthFrameBytesMax`. */
  readonly frameBytesMax?: number;
  /** For messages: what a connection must send first. */
  readonly requirement: string;
  /** Never rejects. null: the claim was not verified, because too many are waiting or the connection has closed. */
  verify(claim: SaslClaim, connection: SaslConnection): Promise<Login | null>;
  principalOf(user: string, host: string | undefined): Principal;
}

export interface SaslConnection {
  readonly host: string | undefined;
  isClosed(): boolean;
}

export type Login = SaslVerification & {
  /** False once the user was disabled or deleted, or the password has changed. */
  readonly isCurrent?: () => boolean;
  /** Added to the delay of a failure's response (AC23). */
  readonly holdMs?: number;
};

/** The listener's `security.protocol`. */
export function protocolName({ tls, sasl }: ListenerSecurity): string {
  if (sasl === null) return tls === null ? "PLAINTEXT" : "SSL";
  return tls === null ? "SASL_PLAINTEXT" : "SASL_SSL";
}
