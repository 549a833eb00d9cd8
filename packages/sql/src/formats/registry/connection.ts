/** Requests to the Schema Registry: blocking ones while a record is processed, and asynchronous ones for statements. */
import { request as requestHttp, type IncomingMessage } from "node:http";
import { request as requestHttps } from "node:https";
import type { Principal } from "@vitrine/core";
import {
  type Exchange,
  readResponse,
  RegistryRejection,
  type RegistryRequest,
  RESPONSE_BYTES_MAX,
  runExchange,
  runExchangeSync,
  type SchemaBody,
  single,
} from "@vitrine/formats/registry-client";
import type { Permissions } from "@vitrine/security";
import { RegistryClient, StreamsError } from "@vitrine/streams/shared-serdes";
import { SqlError, ValueError } from "../../language/errors.ts";
import type { SchemaWriter } from "./schema-format.ts";

export interface SchemaReader {
  readonly principal: Principal;
  /** Absent unless the principal is the caller. */
  readonly permissions?: Permissions;
}

export interface RegistryAddress {
  /** `mock://NAME` is an in-memory registry for tests. */
  readonly url: string;
  /** Returns the `Authorization` header. It is called for each request, because a node's credentials expire. */
  readonly authorization?: (() => string) | undefined;
  /** Added to the requests of a statement. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly tls?: { readonly ca: string; readonly servername?: string } | undefined;
  /**
   * The same as `authorization`, for acting as another principal. Absent if the registry has no ACLs of the cluster.
   */
  readonly authorizationFor?: ((principal: Principal) => string) | undefined;
  /** Set instead for an external registry of a secured cluster, whose ACLs the service then applies itself (XF19). */
  readonly permissionsOf?: ((principal: Principal) => Promise<Permissions | null>) | undefined;
  /** The principals that fetch the records' schemas, in order, and their key in the cache (XF18). */
  readonly readers?: { readonly inOrder: readonly SchemaReader[]; readonly key: string };
  /** The address that this one is derived from, and whose cache it uses. */
  readonly shared?: RegistryAddress;
  /** Set by `withoutBlocking`: the writers by subject. */
  readonly nonBlocking?: { readonly writers: ReadonlyMap<string, SchemaWriter> };
}

/** Null if the service has no registry. Schemas are cached for each object, so share one. */
export type RegistryAccess = RegistryAddress | null;

/** A statement may have to wait for the registry's process to start. */
const STATEMENT_TIMEOUT_MS = 30_000;

export class DeniedError extends SqlError {
  readonly status: 401 | 403;

  constructor(reason: string, status: 401 | 403) {
    super(reason, undefined, "serverError");
    this.status = status;
  }
}

export function requireRegistry(registry: RegistryAccess, purpose: string): RegistryAddress {
  if (registry !== null) return registry;
  const reason = `${purpose} needs a Schema Registry, but this SQL service has none; start it with one`;
  throw new SqlError(reason, undefined, "registryNotConfigured");
}

/** After a blocking request fails, no other is sent for this multiple of its duration, so that other queries run. */
const OUTAGE_PAUSE_FACTOR = 4;
/** A quicker failure, such as a refused connection, does not hold up other queries. */
const BLOCKED_MIN_MS = 1_000;

const outages = new WeakMap<RegistryAddress, { readonly error: StreamsError; readonly untilMs: number }>();

function sendBlocking(registry: RegistryAddress, request: RegistryRequest): SchemaBody {
  const { url, authorization, tls, shared = registry } = registry;
  const startMs = performance.now();
  const outage = outages.get(shared);
  if (outage !== undefined && startMs < outage.untilMs) throw outage.error;
  try {
    return new RegistryClient({ url, authorization, ...(tls && { tls }) }).run(single(request));
  } catch (error) {
    const nowMs = performance.now();
    if (error instanceof StreamsError && nowMs - startMs > BLOCKED_MIN_MS)
      outages.set(shared, { error, untilMs: nowMs + OUTAGE_PAUSE_FACTOR * (nowMs - startMs) });
    throw error;
  }
}

/**
 * A failed request throws inside the exchange: a `RegistryRejection`, or a `StreamsError` if the registry is
 * unavailable.
 */
export function runBlocking<Result>(registry: RegistryAddress, exchange: Exchange<Result>): Result {
  return runExchangeSync(exchange, (request) => sendBlocking(registry, request));
}

/** As `runBlocking`, for statements: what the exchange does not handle becomes a `SqlError`. */
export async function run<Result>(registry: RegistryAddress, exchange: Exchange<Result>): Promise<Result> {
  try {
    return await runExchange(exchange, (request) => bodyOf(registry, request));
  } catch (error) {
    throw error instanceof RegistryRejection || error instanceof ValueError ? new SqlError(error.message) : error;
  }
}

async function bodyOf(registry: RegistryAddress, request: RegistryRequest): Promise<SchemaBody> {
  if (registry.url.startsWith("mock:")) return sendBlocking(registry, request);
  const { status, text } = await send(registry, request.method, request.path, request.body);
  const response = readResponse(registry.url, status, text);
  if (response.outcome === "ok") return response.body;
  if (response.outcome === "rejected") throw new RegistryRejection(status, response.message);
  throw unexpected(registry, status, text);
}

export function unexpected({ url }: RegistryAddress, status: number, text: string): SqlError {
  const response = readResponse(url, status, text);
  const reason = "message" in response ? response.message : `the schema registry at ${url} responded ${status}`;
  if (status === 401 || status === 403) return new DeniedError(reason, status);
  return new SqlError(reason, undefined, "serverError");
}

export async function send(
  { url, authorization, tls, headers: added }: RegistryAddress,
  method: string,
  path: string,
  body?: object,
): Promise<{ readonly status: number; readonly text: string }> {
  const headers = {
    ...added,
    Accept: "application/json",
    ...(body && { "Content-Type": "application/json" }),
    ...(authorization && { Authorization: authorization() }),
  };
  const options = { ...tls, method, headers, agent: false, signal: AbortSignal.timeout(STATEMENT_TIMEOUT_MS) };
  const request = url.startsWith("https:") ? requestHttps : requestHttp;
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url.replace(/\/$/, "") + path, options, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body));
    });
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      sizeBytes += chunk.length;
      if (sizeBytes > RESPONSE_BYTES_MAX) throw new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`);
      chunks.push(chunk);
    }
    return { status: response.statusCode!, text: Buffer.concat(chunks).toString() };
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    throw new SqlError(`the schema registry at ${url} is unavailable: ${message || code}`, undefined, "serverError");
  }
}
