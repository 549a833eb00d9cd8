/**
 * Builds the two security configurations of a service process, such as Connect or SQL: the credentials with which it
 * connects to the brokers, and the way it authenticates the HTTP requests that it receives. Either can exist without
 * the other: a service may log in to a secured Kafka cluster and still serve HTTP without authentication.
 */
import type { Logger } from "@vitrine/core";
import type { KafkaEngineOptions } from "@vitrine/kafka-client/network-engine";
import type { HttpSecurity } from "@vitrine/http-server";
import type { DelegationOptions } from "@vitrine/http-server/delegated";
import { readProperties } from "../attach/attached-specs.ts";
import type { ServiceStart } from "./service-messages.ts";

/** How to call a secured cluster's API and services on behalf of a user. */
export interface SecuredCluster extends DelegationOptions {
  readonly secret: string;
  /** The CA and server name that the inherited `fetch` trusts, for connections that are opened without it. */
  readonly tls: { readonly ca: string; readonly servername?: string } | undefined;
  /** True if the service is attached to an Apache Kafka cluster, which then defines the users and their ACLs. */
  readonly isAttached: boolean;
}

export interface ServiceAccess {
  /** The credentials and TLS options for connections to the brokers. */
  readonly client: Pick<KafkaEngineOptions, "auth" | "tls">;
  /** TLS and authentication for the service's own HTTP listener. Absent on an unsecured cluster. */
  readonly security?: HttpSecurity;
  /**
   * The cluster secret and the CA of the node certificates, for requests to the cluster's other services. `ca` is null
   * if HTTP does not use TLS or the nodes have no certificates.
   */
  readonly node?: { readonly secret: string; readonly ca: string | null };
  readonly cluster?: SecuredCluster;
}

export const logProblems: Logger = (level, message) => {
  if (level === "warn" || level === "error") process.stderr.write(`${message}\n`);
};

/** Reads the service's client properties and security settings. Throws if a setting or a file is invalid. */
export async function openServiceAccess(
  service: string,
  start: Pick<ServiceStart, "commandConfig" | "security" | "secret" | "apiUrls">,
): Promise<ServiceAccess> {
  const { commandConfig, security: settings, secret, apiUrls } = start;
  const properties = readProperties(commandConfig);
  if (!properties.ok) throw new Error(properties.message);
  if (settings === undefined) return { client: properties.value };
  if (secret === undefined || apiUrls === undefined)
    throw new TypeError("a secured service needs the cluster secret and the addresses of the HTTP API");
  const [{ openNodeSecurity }, { nodeTlsOptions, tlsFetch }, { delegatedAuthentication }] = await Promise.all([
    import("../node/security/node-security.ts"),
    import("@vitrine/security/authentication"),
    import("@vitrine/http-server/delegated"),
  ]);
  const { tlsOf, peerTls } = openNodeSecurity(new Map(Object.entries(settings)), logProblems);
  const [tls, nodeTls] = [tlsOf("HTTP"), tlsOf("PEER")];
  // Read on each request, so that a reloaded CA takes effect without a restart.
  const currentCa = () => nodeTls && [nodeTls.options.ca].flat().join("\n");
  const fetchApi: typeof fetch = (url, init) => {
    const ca = currentCa();
    if (tls === undefined) return fetch(url, init);
    return tlsFetch(ca === undefined ? { ca: tls.options.ca } : nodeTlsOptions({ ca }))(url, init);
  };
  const nodeCa = tls && currentCa();
  const ownCa = tls?.options.ca && { ca: [tls.options.ca].flat().join("\n") };
  const trust = nodeCa === undefined ? ownCa || undefined : nodeTlsOptions({ ca: nodeCa });
  const cluster = { service, apiUrls, secret, fetch: fetchApi, tls: trust, isAttached: commandConfig !== null };
  return {
    client: commandConfig === null ? { auth: { user: "gateway", secret }, tls: peerTls } : properties.value,
    security: { tls, nodeTls, authenticate: delegatedAuthentication(cluster) },
    cluster,
    node: { secret, ca: nodeCa ?? null },
  };
}
