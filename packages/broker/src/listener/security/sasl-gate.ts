/** Drives one connection's `SaslSession`: decodes its SASL requests, verifies claims and encodes the responses. */
import { errorCode, type FaultPoint, type InjectedFault, injectedMessage, type Principal } from "@vitrine/core";
import { ApiKey, apiName, decodeRequest, encodeResponseParts, type RequestNumbers } from "@vitrine/protocol";
import { newApiVersionsResponse, newSaslAuthenticateResponse, newSaslHandshakeResponse } from "@vitrine/protocol";
import type { RequestFrameHeader, SaslAuthenticateRequest, SaslHandshakeRequest } from "@vitrine/protocol";
import { type SaslRequestKind, SaslSession, type SaslStep } from "@vitrine/security";
import type { Login, SaslAuthenticator, SaslConnection } from "./listener-security.ts";

type Frame = readonly Uint8Array[];

export interface SaslGateHost extends SaslConnection {
  /** The listener's `security.protocol`, for messages. */
  readonly protocol: string;
  /** Reserves the next position in the response order, and returns the function that fills it. */
  reserve(): (response: Frame) => void;
  /** null if no fault rule can select this connection now. */
  faults(): FaultPoint | null;
  identified(clientId: string | null): void;
  authenticated(principal: Principal): void;
  /** Records the reason now. After the delay, runs `respond` and closes the connection. */
  reject(reason: string, delayMs?: number, respond?: () => void): void;
  /** Reports an internal error. */
  crashed(error: unknown): void;
}

const KINDS = new Map<number, SaslRequestKind>([
  [ApiKey.ApiVersions, "api-versions"],
  [ApiKey.SaslHandshake, "handshake"],
  [ApiKey.SaslAuthenticate, "authenticate"],
]);

export class SaslGate {
  readonly #authenticator: SaslAuthenticator;
  readonly #host: SaslGateHost;
  readonly #session: SaslSession;
  #login: Login | undefined;
  #isHeldByRule = false;

  constructor(authenticator: SaslAuthenticator, host: SaslGateHost) {
    this.#authenticator = authenticator;
    this.#host = host;
    this.#session = new SaslSession(authenticator.mechanisms);
  }

  get session(): Pick<SaslSession, "isAuthenticated" | "expectsBareToken" | "forgetApiVersions"> {
    return this.#session;
  }

  /** No further frame may be read. */
  get isBlocked(): boolean {
    return this.#isHeldByRule || this.#session.isBlocked;
  }

  /** Whether this connection's user was disabled or deleted, or its password has changed. */
  get isRevoked(): boolean {
    return this.#login?.isCurrent?.() === false;
  }

  /** Handles a frame that is only a token. Such an exchange cannot report errors. */
  receiveBare(frame: Uint8Array): void {
    const respond = this.#host.reserve();
    this.#advance(this.#session.receive(textOf(frame)), (step) => {
      if (step.type === "failed") return respond([]);
      const token = Buffer.from(`\0\0\0\0${step.message}`);
      token.writeInt32BE(token.length - 4);
      respond([token]);
    });
  }

  /** Whether the request is for the broker. Otherwise it has been handled here. */
  admits(frame: Uint8Array, numbers: RequestNumbers): boolean {
    const { apiKey } = numbers;
    const { requirement, failureDelayMs } = this.#authenticator;
    switch (this.#session.route(KINDS.get(apiKey) ?? "other", performance.now())) {
      case "serve":
        return true;
      case "exchange":
        this.#exchange(frame, numbers);
        break;
      case "superfluous":
        this.#host.reserve()(this.#illegalState(numbers));
        break;
      case "interrupted": {
        const respond = this.#host.reserve();
        const reason = `sent ${apiName(apiKey)} during the SASL exchange`;
        this.#host.reject(reason, failureDelayMs, () => respond(this.#illegalState(numbers)));
        break;
      }
      case "unauthenticated":
        this.#host.reject(
          `sent ${apiName(apiKey)} before ${requirement}; this listener uses ${this.#host.protocol}`,
          failureDelayMs,
        );
        break;
      case "expired":
        this.#host.reject("did not re-authenticate before its SASL session ended");
        break;
    }
    return false;
  }

  #exchange(frame: Uint8Array, numbers: RequestNumbers): void {
    const { header, body } = decodeRequest(frame);
    this.#host.identified(header.clientId);
    const fill = this.#host.reserve();
    const respond = (response: object) => fill(encode(numbers, response));
    const serve = () => this.#serve(numbers, body, respond);
    const faults = this.#host.faults();
    if (faults === null) return serve();
    this.#applyRules(faults, header, serve, respond).catch((error: unknown) => this.#host.crashed(error));
  }

  /** A login affects only its connection, so it does not matter whether a fault precedes or follows it (FI16). */
  async #applyRules(
    faults: FaultPoint,
    { apiKey, clientId }: RequestFrameHeader,
    serve: () => void,
    respond: (response: object) => void,
  ): Promise<void> {
    this.#isHeldByRule = true;
    const subject = { request: apiName(apiKey), via: "kafka", clientId, broker: faults.nodeId } as const;
    const fault = await new Promise<InjectedFault | null>((resolve) => faults.claim(subject, resolve));
    if (fault) await new Promise<void>((end) => fault.wait(fault.rule.delayMs + fault.rule.responseDelayMs, end));
    this.#isHeldByRule = false;
    if (this.#host.isClosed()) return;
    const rule = fault?.rule;
    if (!rule?.error && !rule?.disconnect) return serve();
    const reason = `sent ${subject.request}, and fault rule ${rule.id} closed the connection`;
    if (rule.error === null) return this.#host.reject(reason);
    const error = { errorCode: errorCode(rule.error), errorMessage: injectedMessage(rule) };
    const response =
      apiKey === ApiKey.SaslHandshake
        ? newSaslHandshakeResponse({ ...error, mechanisms: [...this.#authenticator.mechanisms.keys()] })
        : newSaslAuthenticateResponse(error);
    this.#host.reject(reason, 0, () => respond(response));
  }

  #serve(numbers: RequestNumbers, body: unknown, respond: (response: object) => void): void {
    if (numbers.apiKey === ApiKey.SaslAuthenticate) {
      const message = textOf((body as SaslAuthenticateRequest).authBytes);
      return this.#advance(this.#session.receive(message), (step) => respond(authenticateResponse(step)));
    }
    const mechanisms = [...this.#authenticator.mechanisms.keys()];
    const { mechanism } = body as SaslHandshakeRequest;
    const failure = this.#session.handshake(mechanism, numbers.apiVersion === 0, performance.now());
    const response = newSaslHandshakeResponse({ errorCode: errorCode(failure?.error ?? "NONE"), mechanisms });
    if (failure === null) respond(response);
    else this.#advance(failure, () => respond(response));
  }

  #advance(step: SaslStep, respond: (step: Exclude<SaslStep, { type: "verify" }>) => void, holdMs = 0): void {
    const [authenticator, host] = [this.#authenticator, this.#host];
    if (step.type === "failed") {
      const reason = `failed to authenticate: ${step.message}${step.detail === undefined ? "" : ` (${step.detail})`}`;
      return host.reject(reason, authenticator.failureDelayMs + holdMs, () => respond(step));
    }
    if (step.type === "authenticated") {
      const sso = this.#login?.type === "accepted" && this.#login.sso;
      const principal = authenticator.principalOf(step.user, host.host);
      host.authenticated(sso ? { ...principal, sso } : principal);
    }
    if (step.type !== "verify") return respond(step);
    authenticator
      .verify(step.claim, host)
      .then((login) => {
        if (host.isClosed()) return;
        // Clients retry after a close, but not after an authentication error.
        if (login === null) return host.reject("could not authenticate, because too many logins are waiting");
        this.#login = login;
        this.#advance(this.#session.verified(login, performance.now()), respond, login.holdMs);
      })
      .catch((error: unknown) => host.crashed(error));
  }

  /** Empty for a request that has no top-level error code to carry it. */
  #illegalState(numbers: RequestNumbers): Frame {
    const error = { errorCode: errorCode("ILLEGAL_SASL_STATE") };
    const errorMessage = "unexpected SaslAuthenticate request: authentication is already complete";
    switch (KINDS.get(numbers.apiKey)) {
      case "api-versions":
        return encode(numbers, newApiVersionsResponse(error));
      case "handshake":
        return encode(numbers, newSaslHandshakeResponse(error));
      case "authenticate":
        return encode(numbers, newSaslAuthenticateResponse({ ...error, errorMessage }));
      default:
        return [];
    }
  }
}

function authenticateResponse(step: Exclude<SaslStep, { type: "verify" }>): object {
  if (step.type === "failed")
    return newSaslAuthenticateResponse({ errorCode: errorCode(step.error), errorMessage: step.message });
  const sessionLifetimeMs = step.type === "authenticated" ? step.lifetimeMs : 0;
  return newSaslAuthenticateResponse({ authBytes: Buffer.from(step.message), sessionLifetimeMs });
}

function encode({ apiKey, apiVersion, correlationId }: RequestNumbers, body: object): Frame {
  return encodeResponseParts(apiKey, apiVersion, correlationId, body);
}

function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString("utf8");
}
