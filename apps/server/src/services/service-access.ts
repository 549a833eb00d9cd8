/** How a service reaches the brokers and authenticates its callers. The two are independent. */
import type { Logger } from "@vitrine/core";
import type { KafkaEngineOptions } from "@vitrine/kafka-client/network-engine";
import type { HttpSecurity } from "@vitrine/http-server";
import type { DelegationOptions } from "@vitrine/http-server/delegated";
import { readProperties } from "../attach/attached-specs.ts";
import type { ServiceStart } from "./service-messages.ts";

/** How to call a secured cluster's API and services on behalf of a user. */
export interface SecuredCluster extends DelegationOptions {
  readonly secret: string;
  /** For connections that do not use `fetch`. */
  readonly tls: { readonly ca: string; readonly servername?: string } | undefined;
  /** The users and their permissions are those of an Apache Kafka cluster. */
  readonly isAttached: boolean;
}

export interface ServiceAccess {
  readonly client: Pick<KafkaEngineOptions, "auth" | "tls">;
  /** Absent on an unsecured cluster. */
  readonly security?: HttpSecurity;
  /** For requests to the cluster's other services. `ca` is null without node certificates. */
  readonly node?: { readonly secret: string; readonly ca: string | null };
  readonly cluster?: SecuredCluster;
}

export const logProblems: Logger = (level, message) => {
  if (level === "warn" || level === "error") process.stderr.write(`${message}\n`);
};

/** Throws if a setting or file is invalid. */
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
