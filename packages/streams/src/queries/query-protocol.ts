/**
 * How instances exchange queries: `POST /v1/query` with a `QueryRequest`. Status 200 has a `Page`. Any other has
 * `{ error }`, and 503 means that the caller should retry, possibly at another instance.
 */
import { isIP } from "node:net";
import { isLoopback } from "@vitrine/core";
import { TopologyError } from "../api/errors.ts";
import type { HostInfo, QueryServerConfig } from "../api/queries.ts";
import type { PartitionQuery } from "./partition-query.ts";

export const QUERY_PATH = "/v1/query";
const MIN_SECRET_LENGTH = 16;

export interface QueryRequest {
  /** Identifies the intended instance, because another process may have taken over its port. */
  readonly processId: string;
  readonly store: string;
  readonly partition: number;
  readonly acceptsStale: boolean;
  readonly query: PartitionQuery;
}

/** Null unless it is `host:port` or `[IPv6]:port`. */
export function parseEndpoint(endpoint: string | null): HostInfo | null {
  const [, ipv6, name, port] = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(endpoint ?? "") ?? [];
  return port === undefined || Number(port) > 65_535 ? null : { host: ipv6 ?? name!, port: Number(port) };
}

export function endpointOf({ host, port }: HostInfo): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

export function authorizationOf(secret: string): string {
  return `Bearer ${Buffer.from(secret).toString("base64url")}`;
}

/** Returns the advertised address, or null if the instance has no server. */
export function checkServerConfig(config: QueryServerConfig): HostInfo | null {
  const { applicationServer, applicationServerSecret: secret, applicationServerTls: tls } = config;
  if (secret !== undefined && (typeof secret !== "string" || secret.length < MIN_SECRET_LENGTH))
    throw new TopologyError(`applicationServerSecret must be a string of at least ${MIN_SECRET_LENGTH} characters`);
  if (applicationServer === undefined) return null;
  const address = parseEndpoint(applicationServer);
  if (address === null)
    throw new TopologyError(`applicationServer must be HOST:PORT; got ${JSON.stringify(applicationServer)}`);
  if (address.host === "0.0.0.0" || address.host === "::")
    throw new TopologyError(
      `other instances cannot connect to applicationServer ${applicationServer}; ` +
        `use this host's name there, and set applicationServerListenHost to ${address.host}`,
    );
  const exposed = [address.host, config.applicationServerListenHost ?? address.host].find((host) => !isLoopback(host));
  if (exposed !== undefined && secret === undefined)
    throw new TopologyError(
      `the query server's address ${exposed} is not a loopback address, so other hosts could read all state; ` +
        "set applicationServerSecret to the same value on all instances",
    );
  if (tls !== undefined && (tls.cert === undefined || tls.key === undefined))
    throw new TopologyError("with applicationServer, applicationServerTls needs both cert and key");
  return address;
}

/** Null if the body has more than `maxBytes`. Throws if it is not JSON. */
export async function readJson(body: AsyncIterable<Buffer>, maxBytes: number): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBytes) return null;
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString());
}
