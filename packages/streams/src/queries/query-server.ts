/** Serves this instance's partitions to the application's other instances. */
import { createHash, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { errorMessageOf, isLoopback } from "@vitrine/core";
import { StreamsError } from "../api/errors.ts";
import { type HostInfo, InvalidStateStoreError, type QueryServerConfig } from "../api/queries.ts";
import { isPartitionQuery, type Page } from "./partition-query.ts";
import {
  authorizationOf,
  endpointOf,
  parseEndpoint,
  QUERY_PATH,
  type QueryRequest,
  readJson,
} from "./query-protocol.ts";

const MAX_REQUEST_BYTES = 4 << 20;
const MAX_CONNECTIONS = 1024;
const REQUEST_TIMEOUT_MS = 30_000;

export interface QueryServer {
  readonly endpoint: string;
  close(): void;
}

type Reply = readonly [status: number, body: Page | { readonly error: string }];

const digestOf = (text: string) => createHash("sha256").update(text).digest();

function isQueryRequest(value: unknown): value is QueryRequest {
  const { processId, store, partition, acceptsStale, query } = (value ?? {}) as Record<string, unknown>;
  const hasTarget = typeof processId === "string" && typeof store === "string" && Number.isInteger(partition);
  return hasTarget && typeof acceptsStale === "boolean" && isPartitionQuery(query);
}

function rejectionOf({ headers, method, url }: IncomingMessage, secret: string | undefined): Reply | null {
  // Browsers send an Origin with every POST. After DNS rebinding, the Host is also the page's.
  if (headers.origin !== undefined) return [403, { error: "this server does not accept requests from browsers" }];
  if (secret === undefined) {
    const host = headers.host ?? "";
    if (!isLoopback(parseEndpoint(host)?.host ?? host))
      return [403, { error: "without applicationServerSecret, the Host header must be a loopback address" }];
  } else if (!timingSafeEqual(digestOf(headers.authorization ?? ""), digestOf(authorizationOf(secret))))
    return [401, { error: "the secret is wrong; set applicationServerSecret to the same value on all instances" }];
  if (method !== "POST" || url !== QUERY_PATH) return [404, { error: `this server only serves POST ${QUERY_PATH}` }];
  return headers["content-type"] === "application/json" ? null : [415, { error: "the body must be application/json" }];
}

async function replyTo(request: IncomingMessage, serve: (request: QueryRequest) => Page): Promise<Reply> {
  const body = await readJson(request.iterator({ destroyOnReturn: false }), MAX_REQUEST_BYTES).catch(() => null);
  if (!isQueryRequest(body)) return [400, { error: `the body is not a query of at most ${MAX_REQUEST_BYTES} bytes` }];
  try {
    return [200, serve(body)];
  } catch (error) {
    const status = error instanceof InvalidStateStoreError ? (error.isRetriable ? 503 : 400) : 500;
    return [status, { error: errorMessageOf(error) }];
  }
}

export async function startQueryServer(
  address: HostInfo,
  config: QueryServerConfig,
  serve: (request: QueryRequest) => Page,
): Promise<QueryServer> {
  const { applicationServerListenHost: host = address.host, applicationServerTls: tls } = config;
  const handle = (request: IncomingMessage, response: ServerResponse) => {
    const send = ([status, body]: Reply) => {
      // Closing the connection discards the rest of an unread body.
      if (!request.complete) response.setHeader("connection", "close");
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    };
    const rejection = rejectionOf(request, config.applicationServerSecret);
    if (rejection === null)
      replyTo(request, serve)
        .then(send)
        .catch(() => response.destroy());
    else send(rejection);
  };
  try {
    const options = { requestTimeout: REQUEST_TIMEOUT_MS, headersTimeout: REQUEST_TIMEOUT_MS };
    const server =
      tls === undefined
        ? (await import("node:http")).createServer(options, handle)
        : (await import("node:https")).createServer(
            { ...options, cert: Buffer.from(tls.cert!), key: Buffer.from(tls.key!) },
            handle,
          );
    server.maxConnections = MAX_CONNECTIONS;
    await once(server.listen(address.port, host), "listening");
    // A failed accept affects only that caller, which retries.
    server.on("error", () => {});
    return {
      endpoint: endpointOf({ host: address.host, port: (server.address() as AddressInfo).port }),
      close() {
        server.close();
        server.closeAllConnections();
      },
    };
  } catch (cause) {
    const listener = endpointOf({ host, port: address.port });
    const fix = "check applicationServer and applicationServerTls";
    throw new StreamsError(`the query server cannot listen on ${listener}: ${errorMessageOf(cause)}; ${fix}`, {
      cause,
    });
  }
}
