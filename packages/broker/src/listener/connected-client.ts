/**
 * Connected clients, for the console and metrics. Filled from request headers and ApiVersions; every field is bounded.
 */
import type { Socket } from "node:net";
import {
  ANONYMOUS,
  type ConnectedClient,
  CONNECTION_CLOSED,
  LruMap,
  NO_RESOURCE,
  principalText,
  type ReturnedError,
} from "@vitrine/core";

const TEXT_MAX = 256;
/** Maximum number of rejected clients that stay listed after they disconnect. The oldest is evicted. */
const REJECTED_MAX = 100;

/** Truncates client-supplied text, to bound memory per connection. For display only. */
export function shortText(text: string): string {
  return text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text;
}

/** Recently rejected clients. Repeated rejections of one client share a row with a count. */
export class RejectedClients {
  readonly #byReason = new LruMap<string, ConnectedClient>(REJECTED_MAX);

  add(client: ConnectedClient): void {
    const key = `${hostOf(client.remote)}\n${client.clientId ?? ""}\n${client.refusal ?? ""}`;
    const before = this.#byReason.get(key);
    this.#byReason.set(key, { ...client, refusals: client.refusals + (before?.refusals ?? 0) });
  }

  list(): readonly ConnectedClient[] {
    return [...this.#byReason.values()];
  }
}

/** The record of a connection that was not admitted. */
export function rejectedConnection(connectionId: string, remote: string, reason: string): ConnectedClient {
  const nowMs = Date.now();
  return {
    connectionId,
    remote,
    clientId: null,
    softwareName: null,
    softwareVersion: null,
    connectedSinceMs: nowMs,
    lastRequestMs: null,
    requests: 0,
    bytesIn: 0,
    bytesOut: 0,
    principal: principalText(ANONYMOUS),
    lastApi: null,
    lastApiVersion: null,
    refusal: reason,
    refusals: 1,
    closedMs: nowMs,
  };
}

export function closingError({ clientId, principal, remote, lastApi, refusal }: ConnectedClient): ReturnedError {
  return {
    ...NO_RESOURCE,
    client_id: clientId ?? "",
    principal,
    host: hostOf(remote),
    // An oversized or malformed frame is not decoded, so the last API may be that of an earlier request.
    request: lastApi !== null && refusal?.includes(lastApi) ? lastApi : "a connection",
    error: refusal?.startsWith("failed to authenticate") ? "SASL_AUTHENTICATION_FAILED" : CONNECTION_CLOSED,
    category: "failure",
    message: `The client ${refusal}`,
  };
}

/** The address of `address:port`. */
export function hostOf(remote: string): string {
  return remote.slice(0, remote.lastIndexOf(":"));
}

/** `host:port`. A socket bound to every interface reports IPv4 clients in their IPv6 form, which is undone here. */
export function remoteOf({ remoteAddress = "?", remotePort = 0 }: Socket): string {
  return `${remoteAddress.replace(/^::ffff:(?=\d+\.)/, "")}:${remotePort}`;
}
