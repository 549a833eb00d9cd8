/**
 * The serdes' blocking transport for the Schema Registry client. It throws a `RegistryRejection` or a `StreamsError`.
 */
import {
  type Exchange,
  readResponse,
  RegistryRejection,
  type RegistryRequest,
  RESPONSE_BYTES_MAX,
  runExchangeSync,
  type SchemaBody,
} from "@vitrine/formats/registry-client";
import { RetriableError, StreamsError, TopologyError } from "../../api/errors.ts";
import type { RegistrySerdeOptions } from "../../api/registry.ts";
import { checkedDuration } from "../../api/windows.ts";
import { blockingRequest, type HttpResult } from "./blocking-http.ts";
import { mockRegistry } from "./mock-registry.ts";

const TIMEOUT_MS = 5_000;

interface ClientOptions extends RegistrySerdeOptions {
  /** For Vitrine's own servers: returns the `Authorization` header of each request. */
  readonly authorization?: (() => string) | undefined;
}

export class RegistryClient {
  readonly #options: ClientOptions;
  /** The first is the one that responded last. */
  readonly #urls: string[];
  readonly #timeoutMs: number;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#urls = checkedUrls(options.url);
    this.#timeoutMs = checkedDuration("the registry's timeoutMs", options.timeoutMs ?? TIMEOUT_MS, 1);
    if (options.basicAuth !== undefined && options.bearerToken !== undefined)
      throw new TopologyError("a registry serde has both basicAuth and bearerToken; remove one");
  }

  /** All requests of the exchange share one timeout. */
  run<Result>(exchange: Exchange<Result>): Result {
    const deadlineMs = performance.now() + this.#timeoutMs;
    return runExchangeSync(exchange, (request) => this.#request(request, deadlineMs));
  }

  #request(request: RegistryRequest, deadlineMs: number): SchemaBody {
    const failures: string[] = [];
    for (let left = this.#urls.length; left > 0; left--) {
      const url = this.#urls[0]!;
      const result = this.#send(url, request, Math.max(1, Math.ceil((deadlineMs - performance.now()) / left)));
      if ("failure" in result) failures.push(`the schema registry at ${url} is unavailable: ${result.failure}`);
      else {
        const { status, text } = result;
        const response = readResponse(url, status, text);
        if (response.outcome === "ok") return response.body;
        if (response.outcome === "rejected") throw new RegistryRejection(status, response.message);
        const message =
          "message" in response ? response.message : `${url} responded ${status}, but not as a schema registry does`;
        if (status === 401 || status === 403)
          throw new StreamsError(`${message}; check the serde's basicAuth or bearerToken, and its permissions`);
        failures.push(message);
      }
      this.#urls.push(this.#urls.shift()!);
    }
    throw new RetriableError(failures.join("; "));
  }

  #send(url: string, request: RegistryRequest, timeoutMs: number): HttpResult {
    if (url.startsWith("mock:")) return mockRegistry(url).respond(request);
    try {
      const headers = { Accept: "application/json", "Content-Type": "application/json", ...this.#credentials() };
      return blockingRequest({
        url: url + request.path,
        options: { ...this.#options.tls, method: request.method, headers },
        body: request.body && JSON.stringify(request.body),
        timeoutMs,
        responseBytesMax: RESPONSE_BYTES_MAX,
      });
    } catch (error) {
      // A failed token function or thread is not the record's fault.
      return { failure: String(error) };
    }
  }

  #credentials(): { readonly Authorization?: string } {
    const { basicAuth, bearerToken, authorization } = this.#options;
    if (authorization !== undefined) return { Authorization: authorization() };
    if (basicAuth !== undefined)
      return {
        Authorization: `Basic ${Buffer.from(`${basicAuth.username}:${basicAuth.password}`).toString("base64")}`,
      };
    if (bearerToken === undefined) return {};
    return { Authorization: `Bearer ${typeof bearerToken === "string" ? bearerToken : bearerToken()}` };
  }
}

function checkedUrls(given: string | readonly string[] | undefined): string[] {
  const urls = (typeof given === "string" ? given.split(",") : (given ?? [])).map((url) => url.trim());
  if (urls.length === 0) throw new TopologyError("a registry serde needs a url, such as http://127.0.0.1:8081");
  for (const url of urls) {
    if (/^[^/]*(?:\/\/)?[^/]*@/.test(url))
      throw new TopologyError("the registry's url must not contain a user or password; use basicAuth");
    if (!/^(?:https?|mock):\/\//.test(url) || !URL.canParse(url))
      throw new TopologyError(`the registry's url must begin with http://, https:// or mock://; got "${url}"`);
  }
  return urls.map((url) => url.replace(/\/+$/, ""));
}
