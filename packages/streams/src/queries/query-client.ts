/** Sends queries to other instances. */
import { once } from "node:events";
import type { Agent, IncomingMessage, request as httpRequest } from "node:http";
import { errorMessageOf } from "@vitrine/core";
import { type HostInfo, InvalidStateStoreError, type QueryServerConfig } from "../api/queries.ts";
import type { Page } from "./partition-query.ts";
import { authorizationOf, endpointOf, QUERY_PATH, type QueryRequest, readJson } from "./query-protocol.ts";

const MAX_CONNECTIONS_PER_INSTANCE = 8;
/** A page ends with a whole row, and JSON needs up to six bytes for each of its bytes. */
const MAX_RESPONSE_BYTES = 128 << 20;

interface Transport {
  readonly agent: Agent;
  readonly request: typeof httpRequest;
}

export class QueryClient {
  readonly #config: QueryServerConfig;
  /** Loaded by the first remote query, which most applications never make. */
  #transport: Promise<Transport> | null = null;

  constructor(config: QueryServerConfig) {
    this.#config = config;
  }

  /** Rejects with an `InvalidStateStoreError`. */
  async send(address: HostInfo, query: QueryRequest, timeoutMs: number): Promise<Page> {
    const { agent, request } = await (this.#transport ??= this.#load());
    const secret = this.#config.applicationServerSecret;
    const headers = { "content-type": "application/json", ...(secret && { authorization: authorizationOf(secret) }) };
    const failure = (reason: string, isRetriable: boolean) =>
      new InvalidStateStoreError(`the query to instance ${endpointOf(address)} failed: ${reason}`, isRetriable);
    const signal = AbortSignal.timeout(timeoutMs);
    let response: IncomingMessage;
    let body: Partial<Page & { error: string }> | null;
    try {
      const sent = request({ ...address, agent, method: "POST", path: QUERY_PATH, headers, signal });
      // An error after the response has begun also ends the body, where it is handled.
      sent.on("error", () => {}).end(JSON.stringify(query));
      [response] = (await once(sent, "response", { signal })) as [IncomingMessage];
      body = (await readJson(response, MAX_RESPONSE_BYTES)) as typeof body;
    } catch (error) {
      throw failure(signal.aborted ? `no response within ${timeoutMs} ms` : errorMessageOf(error), true);
    }
    if (response.statusCode === 200 && Array.isArray(body?.rows)) return body as Page;
    throw failure(body?.error ?? `unexpected response with status ${response.statusCode}`, response.statusCode === 503);
  }

  async close(): Promise<void> {
    (await this.#transport)?.agent.destroy();
  }

  async #load(): Promise<Transport> {
    const tls = this.#config.applicationServerTls;
    const { Agent, request } = tls === undefined ? await import("node:http") : await import("node:https");
    const options = { keepAlive: true, maxSockets: MAX_CONNECTIONS_PER_INSTANCE };
    return { agent: new Agent({ ...options, ...(tls?.ca && { ca: Buffer.from(tls.ca) }) }), request };
  }
}
