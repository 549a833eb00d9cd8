/** Authenticates one connection, decodes its requests, passes them to the handler and encodes the responses. */
import { isExemptFromFaults, type RequestContext } from "@vitrine/broker";
import { attachFrame, errorCode, holdsOf, type Principal } from "@vitrine/core";
import { ApiKey, apiName, encodeResponseParts, encodeUnknownApiVersions } from "@vitrine/protocol";
import type { ApiVersionsResponse, FetchRequest } from "@vitrine/protocol";
import { isServed, ProtocolError, type RequestNumbers } from "@vitrine/protocol";
import type { ClientRecord } from "./client-record.ts";
import type { Outgoing } from "./outgoing.ts";
import { partialFetchLimiter } from "./partial-fetch.ts";
import type { Slot } from "./reply-queue.ts";
import { RequestCharges } from "./request-charges.ts";
import { protocolName } from "./security/listener-security.ts";
import { SaslGate, type SaslGateHost } from "./security/sasl-gate.ts";
import { type Accepted, type DispatchSettings, FETCH_BYTES_WHEN_FULL, type ReplyBody } from "./types.ts";

const UNSUPPORTED_VERSION = errorCode("UNSUPPORTED_VERSION");

export interface DispatcherHost extends Pick<SaslGateHost, "reject" | "isClosed"> {
  readonly outgoing: Outgoing;
  readonly client: ClientRecord;
  /** The connection has authenticated. */
  authenticated(): void;
  /** Stops reading, because a quota is exceeded. */
  mute(forMs: number): void;
  log(level: "info" | "error", what: string): void;
}

/** Whether the response has record batches, and so may be large. */
export function isFetch(apiKey: number): boolean {
  return apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch;
}

export class RequestDispatcher {
  /** null on a listener without SASL. */
  readonly sasl: SaslGate | null;
  readonly #settings: DispatchSettings;
  readonly #host: DispatcherHost;
  readonly #accepted: Accepted;
  readonly #limitPartialFetch = partialFetchLimiter();
  readonly #charges: RequestCharges;
  #context: RequestContext;
  /** null once the connection is closed. */
  #closeListeners: (() => void)[] | null = [];

  constructor(accepted: Accepted, settings: DispatchSettings, host: DispatcherHost) {
    this.#accepted = accepted;
    this.#settings = settings;
    this.#host = host;
    this.#charges = new RequestCharges(settings.requestMemory);
    this.#context = {
      listener: settings.listener,
      listenerName: accepted.listenerName,
      connectionId: accepted.id,
      remote: accepted.remote,
      principal: accepted.caller.principal,
      software: () => host.client.software,
      recordRejection: (reason) => host.client.recordRejection(reason),
      onClosed: (listener) => (this.#closeListeners ? this.#closeListeners.push(listener) : listener()),
      isClosed: () => this.#closeListeners === null,
      takesPieces: true,
    };
    this.sasl = accepted.security.sasl && new SaslGate(accepted.security.sasl, this.#gateHost());
  }

  get principal(): Principal {
    return this.#context.principal;
  }

  onClosed(): void {
    this.#charges.onClosed();
    const listeners = this.#closeListeners ?? [];
    this.#closeListeners = null;
    for (const listener of listeners) listener();
  }

  /** The last request waits for memory, and must be dispatched again. */
  get isWaiting(): boolean {
    return this.#charges.isWaiting;
  }

  /** Throws ProtocolError. */
  dispatch(frame: Uint8Array, numbers: RequestNumbers): void {
    const { apiKey, apiVersion } = numbers;
    const { advertised, handler } = this.#settings;
    const host = this.#host;
    if (!this.isWaiting) host.client.recordRequest(numbers);
    if (!isServed(advertised, apiKey, apiVersion)) return this.#unsupported(frame, numbers);
    if (!this.isWaiting && this.sasl?.admits(frame, numbers) === false) return;
    const admission = this.#charges.admit(frame, apiKey);
    if (admission.outcome === "rejected") return host.reject(admission.reason);
    if (admission.outcome === "waiting") return;
    const { header, body } = admission.request;
    const { charge } = admission;
    if (apiKey === ApiKey.Produce) attachFrame(body as object, frame);
    host.client.identify(header.clientId, apiKey, apiVersion, body);
    const rejection = this.#accepted.caller.checkRequest?.(apiKey, body);
    if (rejection) return host.reject(rejection);
    if (apiKey === ApiKey.SaslHandshake)
      host.log("info", `sent SaslHandshake, but this listener uses ${protocolName(this.#accepted.security)}`);
    if (isFetch(apiKey) && this.#settings.isOutputHigh()) {
      const fetch = body as Pick<FetchRequest, "maxBytes">;
      fetch.maxBytes = Math.min(fetch.maxBytes, FETCH_BYTES_WHEN_FULL);
    }
    this.#limitPartialFetch(apiKey, body);
    const slot = host.outgoing.open(frame.length, isFetch(apiKey));
    handler.submit({ apiKey, apiVersion, clientId: header.clientId, body }, this.#context, (response, muteMs = 0) => {
      this.#reply(slot, numbers, response);
      if (charge !== null) this.#charges.release(charge);
      if (muteMs > 0) host.mute(muteMs);
    });
  }

  #unsupported(frame: Uint8Array, { apiKey, apiVersion, correlationId }: RequestNumbers): void {
    const { advertised } = this.#settings;
    if (apiKey === ApiKey.ApiVersions && advertised.has(apiKey))
      return this.#reserve(frame.length)([encodeUnknownApiVersions(correlationId, advertised)]);
    const hint =
      apiKey === ApiKey.Produce && apiVersion < 3
        ? ": it uses a record format older than Kafka 0.11; upgrade the client to 0.11 or later"
        : "";
    this.#host.reject(`sent ${apiName(apiKey)} version ${apiVersion}, which this listener does not support${hint}`);
  }

  /** The response is encoded at once, except for its record batches, which are written without a copy. */
  #reply(slot: Slot, { apiKey, apiVersion, correlationId }: RequestNumbers, body: ReplyBody): void {
    if (slot.done || this.#host.isClosed()) return;
    if (body === "close") slot.close = true;
    else if (apiKey === ApiKey.ApiVersions && (body as ApiVersionsResponse | null)?.errorCode === UNSUPPORTED_VERSION) {
      // From a fault rule. Clients read this error in version 0, and then repeat the request (KIP-511).
      slot.frame = [encodeUnknownApiVersions(correlationId, this.#settings.advertised)];
      this.sasl?.session.forgetApiVersions();
    } else if (body !== null) {
      try {
        slot.frame = encodeResponseParts(apiKey, apiVersion, correlationId, body);
        if (slot.isFetch) slot.holds = holdsOf(body);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        const response = `${apiName(apiKey)} v${apiVersion} response`;
        this.#host.log("error", `was disconnected: cannot encode the ${response}: ${error.message}`);
        slot.close = true;
      }
    }
    this.#host.outgoing.finish(slot);
  }

  #reserve(requestBytes: number): (frame: readonly Uint8Array[]) => void {
    const slot = this.#host.outgoing.open(requestBytes, false);
    return (frame) => {
      slot.frame = frame;
      this.#host.outgoing.finish(slot);
    };
  }

  #gateHost(): SaslGateHost {
    const host = this.#host;
    return {
      host: this.#accepted.host,
      protocol: protocolName(this.#accepted.security),
      isClosed: () => host.isClosed(),
      faults: () => {
        const { listener, handler } = this.#settings;
        const isSelectable = listener === "client" && !isExemptFromFaults(this.#context);
        return isSelectable && handler.faults?.ruleCount ? handler.faults : null;
      },
      reserve: () => this.#reserve(0),
      identified: (clientId) => host.client.identify(clientId, ApiKey.SaslHandshake, 0, null),
      authenticated: (principal) => {
        this.#context = { ...this.#context, principal };
        host.authenticated();
      },
      reject: (reason, delayMs, respond) => host.reject(reason, delayMs, respond),
      crashed: (error) => {
        host.log("error", `could not be authenticated because of an internal error: ${String(error)}`);
        host.reject("sent a request that caused an internal error");
      },
    };
  }
}
