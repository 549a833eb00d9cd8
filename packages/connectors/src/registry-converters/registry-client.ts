/** An HTTP client for a schema registry. */
import {
  type Exchange,
  fetchLatest,
  fetchSchema,
  readResponse,
  type RegisteredSchema,
  type RegistryRequest,
  resolveReferences,
  RESPONSE_BYTES_MAX,
  type SchemaBody,
  submitSchema,
} from "@vitrine/formats/registry-client";
import type { SchemaType } from "@vitrine/formats/codecs";
import { type HttpAnswer, httpCall, outcome } from "../http/http-call.ts";
import { RetriableError } from "../retriable-error.ts";
import type { RegistryAddress } from "./converter-settings.ts";
import { endpointOf } from "./registry-endpoint.ts";

/** An error response from the registry. */
export class Refused extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The status with which the registry rejected a request; null: the error has another cause. */
export function rejectionStatus(error: unknown): number | null {
  if (error instanceof Refused) return error.status;
  return error instanceof Error ? rejectionStatus(error.cause) : null;
}

export class RegistryClient {
  readonly #address: RegistryAddress;
  /** Calls end by their time-out; the thread of a task that ends ends them too. */
  readonly #signal = new AbortController().signal;

  constructor(address: RegistryAddress) {
    this.#address = address;
  }

  /** By id or GUID; a schema that is found by GUID has the id 0. */
  async byId(id: number | string): Promise<RegisteredSchema> {
    try {
      return await this.#run(fetchSchema(id));
    } catch (error) {
      if (!(error instanceof Refused) || error.status !== 404) throw error;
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

  /** The subject's last `depth` versions, newest first, without deleted ones. */
  async history(subject: string, depth: number): Promise<RegisteredSchema[]> {
    const find = (version: number | "latest") =>
      this.#ask({ method: "GET", path: `/subjects/${encodeURIComponent(subject)}/versions/${version}` }).catch(
        (error: unknown) => {
          if (rejectionStatus(error) !== 404) throw error;
          return null;
        },
      );
    const latest = depth === 0 ? null : await find("latest");
    if (latest === null) return [];
    const { version = 1 } = latest;
    const found: RegisteredSchema[] = [];
    for (let age = 0; age < Math.min(depth, version); age++) {
      const body = age === 0 ? latest : await find(version - age);
      if (body === null) continue;
      const references = await this.#run(resolveReferences(body.references ?? []));
      found.push({ id: body.id!, type: body.schemaType ?? "AVRO", text: body.schema, references });
    }
    return found;
  }

  /** The id of the schema in this subject, which gets it where `registers` allows that. */
  async idOf(
    subject: string,
    schema: { readonly type: SchemaType; readonly text: string },
    { registers, normalizes }: { readonly registers: boolean; readonly normalizes: boolean },
  ): Promise<number> {
    const body = { schemaType: schema.type, schema: schema.text };
    try {
      return (await this.#run(submitSchema(subject, body, { registers, normalizes }))).id!;
    } catch (error) {
      if (registers || !(error instanceof Refused) || error.status !== 404) throw error;
      throw new Error(
        `${error.message}; register the schema, set auto.register.schemas=true to register it automatically, ` +
          "or set use.latest.version=true to use the subject's latest version",
        { cause: error },
      );
    }
  }

  async #run<Result>(exchange: Exchange<Result>): Promise<Result> {
    let step = exchange.next();
    while (step.done !== true) step = exchange.next(await this.#ask(step.value));
    return step.value;
  }

  /** Throws Refused if the registry rejects the request, and a retriable error if no address can serve it. */
  async #ask({ method, path, body }: RegistryRequest): Promise<SchemaBody> {
    const { urls, timeoutMs } = this.#address;
    let failure: unknown;
    for (const configured of urls)
      try {
        const { url, headers, fetch } = await endpointOf(configured, this.#address);
        const answer = await httpCall({
          url: url + path,
          method,
          headers: { ...headers, Accept: "application/json", "Content-Type": "application/json" },
          body: body === undefined ? null : JSON.stringify(body),
          timeoutMs,
          answerBytesMax: RESPONSE_BYTES_MAX,
          signal: this.#signal,
          fetch,
        });
        return bodyOf(url, answer);
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error;
        failure = error;
      }
    throw failure;
  }
}

/** IO100 */
function bodyOf(url: string, answer: HttpAnswer): SchemaBody {
  const response = readResponse(url, answer.status, answer.text);
  switch (response.outcome) {
    case "ok":
      return response.body;
    case "rejected":
      throw new Refused(answer.status, response.message);
    case "unavailable":
      throw new RetriableError(response.message);
    case "foreign":
      throw new RetriableError(`${url} ${outcome(answer)}, which is not a schema registry's response`);
  }
}
