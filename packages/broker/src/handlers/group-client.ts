import type { Client } from "@vitrine/coordinators/group";
import type { ApiRequest, RequestContext } from "../ports.ts";

/** The client's identity for the group coordinator. The host has Kafka's format: a leading slash and no port. */
export function groupClient(request: ApiRequest, from: RequestContext): Client {
  return {
    clientId: request.clientId ?? "",
    clientHost: `/${hostOf(from.remote)}`,
    // Internal requests have no version, and count as the newest.
    apiVersion: request.apiVersion < 0 ? Infinity : request.apiVersion,
  };
}

/** Removes the port from `10.0.0.7:51234` or `[::1]:51234`, and unwraps an IPv4-mapped IPv6 address. */
export function hostOf(remote: string): string {
  const colon = remote.lastIndexOf(":");
  const host = colon < 0 ? remote : remote.slice(0, colon);
  return host.replace(/^\[(.*)\]$/, "$1").replace(/^::ffff:(?=\d+\.)/, "");
}
