/** The SASL state of one Kafka connection: which requests it may send, and when its session ends (SA1 to SA13). */
import { ANONYMOUS, invariant } from "@vitrine/core";
import type { MechanismStep, SaslClaim, SaslRejection, SaslVerification, ServerMechanism } from "./mechanism.ts";

export interface EnabledMechanism {
  start(): ServerMechanism;
  /** `connections.max.reauth.ms`; 0 means no limit. */
  readonly sessionMaxMs: number;
}

export type SaslRequestKind = "api-versions" | "handshake" | "authenticate" | "other";

/** What to do with a request. */
export type SaslRoute =
  | "serve"
  /** Pass it to `handshake` or `receive`. */
  | "exchange"
  /** Respond with ILLEGAL_SASL_STATE, and keep the connection. */
  | "superfluous"
  /** Close the connection: the handshake is missing, the exchange was interrupted, or the session has ended. */
  | "unauthenticated"
  | "interrupted"
  | "expired";

export type SaslFailure = SaslRejection & {
  readonly type: "failed";
  readonly error: "UNSUPPORTED_SASL_MECHANISM" | "SASL_AUTHENTICATION_FAILED";
};

export type SaslStep =
  | { readonly type: "challenge"; readonly message: string }
  | { readonly type: "verify"; readonly claim: SaslClaim }
  /** `lifetimeMs` is 0 for a session without an end, as on the wire. */
  | { readonly type: "authenticated"; readonly user: string; readonly message: string; readonly lifetimeMs: number }
  | SaslFailure;

interface Exchange {
  readonly name: string;
  readonly mechanism: ServerMechanism;
  readonly sessionMaxMs: number;
  readonly isBare: boolean;
  isVerifying: boolean;
}

const REAUTHENTICATION_INTERVAL_MS = 1_000;

export class SaslSession {
  readonly #mechanisms: ReadonlyMap<string, EnabledMechanism>;
  #exchange: Exchange | null = null;
  /** Stays set during re-authentication. */
  #session: { readonly user: string; readonly mechanism: string; readonly endMs: number } | null = null;
  #hasSentApiVersions = false;
  #hasFailed = false;
  #reauthenticatedMs = -Infinity;

  constructor(mechanisms: ReadonlyMap<string, EnabledMechanism>) {
    this.#mechanisms = mechanisms;
  }

  get isAuthenticated(): boolean {
    return this.#session !== null && this.#exchange === null && !this.#hasFailed;
  }

  /** No further frame may be read: a claim is being verified, or authentication has failed. */
  get isBlocked(): boolean {
    return this.#hasFailed || this.#exchange?.isVerifying === true;
  }

  /** The next frame is a token without a request header (SA4). */
  get expectsBareToken(): boolean {
    return this.#exchange?.isBare === true;
  }

  route(kind: SaslRequestKind, nowMs: number): SaslRoute {
    if (this.isBlocked) return "unauthenticated";
    if (this.#exchange !== null) return kind === "authenticate" ? "exchange" : "interrupted";
    if (this.#session === null) {
      if (kind === "handshake") return "exchange";
      if (kind !== "api-versions" || this.#hasSentApiVersions) return "unauthenticated";
      this.#hasSentApiVersions = true;
      return "serve";
    }
    const { endMs } = this.#session;
    if (kind === "handshake" && endMs !== Infinity && nowMs - this.#reauthenticatedMs >= REAUTHENTICATION_INTERVAL_MS)
      return "exchange";
    if (nowMs >= endMs) return "expired";
    return kind === "handshake" || kind === "authenticate" ? "superfluous" : "serve";
  }

  /** An ApiVersions request that got UNSUPPORTED_VERSION may be repeated. */
  forgetApiVersions(): void {
    this.#hasSentApiVersions = false;
  }

  /** Starts an exchange; null on success. `isBare`: the request has version 0. */
  handshake(name: string, isBare: boolean, nowMs: number): SaslFailure | null {
    invariant(this.#exchange === null && !this.#hasFailed, "a SASL handshake must be routed first");
    const enabled = this.#mechanisms.get(name);
    if (enabled === undefined) {
      const message = `the SASL mechanism is not enabled; use ${[...this.#mechanisms.keys()].join(" or ")}`;
      return { ...this.#fail({ message }), error: "UNSUPPORTED_SASL_MECHANISM" };
    }
    if (this.#session !== null) this.#reauthenticatedMs = nowMs;
    const { sessionMaxMs } = enabled;
    this.#exchange = { name, mechanism: enabled.start(), sessionMaxMs, isBare, isVerifying: false };
    return null;
  }

  receive(message: string): SaslStep {
    const exchange = this.#exchange;
    invariant(exchange !== null && !this.isBlocked, "a SASL message needs an exchange that waits for it");
    if (this.#session !== null && this.#session.mechanism !== exchange.name)
      return this.#fail({ message: `re-authentication must use the same mechanism, ${this.#session.mechanism}` });
    return this.#continue(exchange, exchange.mechanism.receive(message));
  }

  /** Continues after a "verify" step. */
  verified(verification: SaslVerification, nowMs: number): SaslStep {
    const exchange = this.#exchange;
    invariant(exchange?.isVerifying === true, "no SASL claim is being verified");
    const step = exchange.mechanism.verified(verification);
    if (step.type !== "done" || verification.type !== "accepted") return this.#continue(exchange, step);
    const { user, validForMs = Infinity } = verification;
    if (user === ANONYMOUS.name) return this.#fail({ message: `the user name ${user} is reserved` });
    if (this.#session !== null && this.#session.user !== user)
      return this.#fail({ message: "re-authentication must not change the user" });
    const lifetimeMs = Math.max(0, Math.floor(Math.min(validForMs, exchange.sessionMaxMs || Infinity)));
    this.#session = { user, mechanism: exchange.name, endMs: nowMs + lifetimeMs };
    this.#exchange = null;
    const reportedMs = lifetimeMs === Infinity ? 0 : Math.min(lifetimeMs, Number.MAX_SAFE_INTEGER);
    return { type: "authenticated", user, message: step.message, lifetimeMs: reportedMs };
  }

  #continue(exchange: Exchange, step: MechanismStep): SaslStep {
    invariant(step.type !== "done", "a SASL mechanism cannot succeed without an accepted claim");
    exchange.isVerifying = step.type === "verify";
    return step.type === "failed" ? this.#fail(step) : step;
  }

  #fail(rejection: SaslRejection): SaslFailure {
    this.#hasFailed = true;
    return { ...rejection, type: "failed", error: "SASL_AUTHENTICATION_FAILED" };
  }
}
