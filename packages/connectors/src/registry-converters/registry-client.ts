/** The converters' transport for the Schema Registry client. Its errors name the settings that resolve them. */
import {
  type Exchange,
  fetchHistory,
  fetchLatest,
  fetchSchema,
  isNotFound,
  readResponse,
  type RegisteredSchema,
  RegistryRejection,
  type RegistryRequest,
  RESPONSE_BYTES_MAX,
  runExchange,
  type SchemaBody,
  submitSchema,
} from "@vitrine/formats/registry-client";
import type { SchemaType } from "@vitrine/formats/codecs";
import { type HttpResponse, httpCall, outcome } from "../http/http-call.ts";
import { RetriableError } from "../retriable-error.ts";
import type { RegistryAddress } from "./converter-settings.ts";
import { endpointOf } from "./registry-endpoint.ts";

/** The status with which the registry rejected a request; null: the error has another cause. */
export function rejectionStatus(error: unknown): number | null {
  if (error instanceof RegistryRejection) return error.status;
  return error instanceof Error ? rejectionStatus(error.cause) : null;
}

export class RegistryClient {
  readonly #address: RegistryAddress;
  /** Never aborted: a request ends at its timeout, or with the task's thread. */
  readonly #signal = new AbortController().signal;

  constructor(address: RegistryAddress) {
    this.#address = address;
  }

  /** By id or GUID; a schema that is found by GUID has the id 0. */
  async byId(id: number | string): Promise<RegisteredSchema> {
    try {
      return await this.#run(fetchSchema(id));
    } catch (error) {
      if (!isNotFound(error)) throw error;
      throw new Error(
        `${error.message}; check that the record was written with this registry, ` +
          "or register the schema under that id again in IMPORT mode",
        { cause: error },
      );
    }
  }

  latest(subject: string): Promise<RegisteredSchema> {
    return this.#run(fetchLatest(subject));
  }

  history(subject: string, depth: number): Promise<RegisteredSchema[]> {
    return this.#run(fetchHistory(subject, depth));
  }

  /** Returns the schema's id in the subject. With `registers`, a new schema is registered. */
  async idOf(
    subject: string,
    schema: { readonly type: SchemaType; readonly text: string },
    { registers, normalizes }: { readonly registers: boolean; readonly normalizes: boolean },
  ): Promise<number> {
    const body = { schemaType: schema.type, schema: schema.text };
    try {
      return (await this.#run(submitSchema(subject, body, { registers, normalizes }))).id!;
    } catch (error) {
      if (registers || !isNotFound(error)) throw error;
      throw new Error(
        `${error.message}; register the schema, set auto.register.schemas=true to register it automatically, ` +
          "or set use.latest.version=true to use the subject's latest version",
        { cause: error },
      );
    }
  }

  #run<Result>(exchange: Exchange<Result>): Promise<Result> {
    return runExchange(exchange, (request) => this.#send(request));
  }

  /** Throws RegistryRejection if the registry rejects the request, and a retriable error if no address can serve it. */
  async #send({ method, path, body }: RegistryRequest): Promise<SchemaBody> {
    const { urls, timeoutMs } = this.#address;
    let failure: unknown;
    for (const configured of urls)
      try {
        const { url, headers, fetch } = await endpointOf(configured, this.#address);
        const httpResponse = await httpCall({
          url: url + path,
          method,
          headers: { ...headers, Accept: "application/json", "Content-Type": "application/json" },
          body: body === undefined ? null : JSON.stringify(body),
          timeoutMs,
          responseBytesMax: RESPONSE_BYTES_MAX,
          signal: this.#signal,
          fetch,
        });
        return bodyOf(url, httpResponse);
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error;
        failure = error;
      }
    throw failure;
  }
}

/** Only the registry's own rejection is final; any other failure is retriable (IO100). */
function bodyOf(url: string, httpResponse: HttpResponse): SchemaBody {
  const response = readResponse(url, httpResponse.status, httpResponse.text);
  switch (response.outcome) {
    case "ok":
      return response.body;
    case "rejected":
      throw new RegistryRejection(httpResponse.status, response.message);
    case "unavailable":
      throw new RetriableError(response.message);
    case "foreign":
      throw new RetriableError(`${url} ${outcome(httpResponse)}, which is not a schema registry's response`);
  }
}
