/** An HTTP client for a schema registry. */
import type { ResolvedReference, SchemaReference, SchemaType } from "@vitrine/schema-registry/formats";
import { type HttpAnswer, httpCall, outcome } from "../http/http-call.ts";
import { RetriableError } from "../retriable-error.ts";
import type { RegistryAddress } from "./converter-settings.ts";
import { endpointOf } from "./registry-endpoint.ts";

const ANSWER_BYTES_MAX = 16 * 1024 * 1024;
const REFERENCES_MAX = 1_000;
/** Of its words in an error. */
const SHOWN_MAX = 1_000;

export interface RegisteredSchema {
  readonly id: number;
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly ResolvedReference[];
}

interface SchemaBody {
  readonly id?: number;
  readonly schema: string;
  readonly schemaType?: SchemaType;
  readonly references?: readonly SchemaReference[];
}

/** An error response from the registry. */
export class Refused extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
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
    const [path, known] = typeof id === "number" ? [`/schemas/ids/${id}`, id] : [`/schemas/guids/${id}`, 0];
    try {
      return await this.#resolved(known, await this.#ask<SchemaBody>("GET", path));
    } catch (error) {
      if (!(error instanceof Refused) || error.status !== 404) throw error;
      throw new Error(
        `${error.message}; check that the record was written with this registry, ` +
          "or register the schema under that id again in IMPORT mode",
        { cause: error },
      );
    }
  }

  async latest(subject: string): Promise<RegisteredSchema> {
    const body = await this.#ask<SchemaBody>("GET", `/subjects/${encodeURIComponent(subject)}/versions/latest`);
    return this.#resolved(body.id!, body);
  }

  /** The id of the schema in this subject, which gets it where `registers` allows that. */
  async idOf(
    subject: string,
    schema: { readonly type: SchemaType; readonly text: string },
    { registers, normalizes }: { readonly registers: boolean; readonly normalizes: boolean },
  ): Promise<number> {
    const path = `/subjects/${encodeURIComponent(subject)}${registers ? "/versions" : ""}?normalize=${normalizes}`;
    const body = { schemaType: schema.type, schema: schema.text };
    try {
      return (await this.#ask<{ readonly id: number }>("POST", path, body)).id;
    } catch (error) {
      if (registers || !(error instanceof Refused) || error.status !== 404) throw error;
      throw new Error(
        `${error.message}; register the schema, set auto.register.schemas=true to register it automatically, ` +
          "or set use.latest.version=true to use the subject's latest version",
        { cause: error },
      );
    }
  }

  async #resolved(id: number, { schema, schemaType, references }: SchemaBody): Promise<RegisteredSchema> {
    const found = new Map<string, string>();
    await this.#resolve(references ?? [], found);
    return {
      id,
      type: schemaType ?? "AVRO",
      text: schema,
      references: Array.from(found, ([name, text]) => ({ name, text })),
    };
  }

  /** Theirs before them. */
  async #resolve(references: readonly SchemaReference[], found: Map<string, string>): Promise<void> {
    for (const { name, subject, version } of references) {
      if (found.has(name)) continue;
      if (found.size >= REFERENCES_MAX) throw new Error(`a schema refers to more than ${REFERENCES_MAX} others`);
      const path = `/subjects/${encodeURIComponent(subject)}/versions/${version}?deleted=true`;
      const body = await this.#ask<SchemaBody>("GET", path);
      await this.#resolve(body.references ?? [], found);
      found.set(name, body.schema);
    }
  }

  /** Throws Refused if the registry rejects the request, and a retriable error if no address can serve it. */
  async #ask<Answer>(method: string, path: string, body?: unknown): Promise<Answer> {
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
          answerBytesMax: ANSWER_BYTES_MAX,
          signal: this.#signal,
          fetch,
        });
        return bodyOf(url, answer) as Answer;
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error;
        failure = error;
      }
    throw failure;
  }
}

/** The subject or the whole registry is read-only for now. */
const OPERATION_NOT_PERMITTED = 42205;

/**
 * Only a registry's own rejection can be the record's fault. Rejected credentials, or a response from a proxy or the
 * wrong server, would skip every record under `errors.tolerance=all` (IO100).
 */
function bodyOf(url: string, answer: HttpAnswer): unknown {
  const { status, text } = answer;
  const { id, schema, message, error_code: code } = jsonOf(text);
  if (status === 200 && (typeof id === "number" || typeof schema === "string")) return jsonOf(text);
  if (typeof code !== "number" || typeof message !== "string")
    throw new RetriableError(`${url} ${outcome(answer)}, which is not a schema registry's response`);
  const error = `the schema registry at ${url} responded ${status}: ${message.slice(0, SHOWN_MAX)}`;
  // A plain 404 is an unknown path, not an unknown subject or schema.
  const isAboutRecord = [404, 409, 413, 422].includes(status) && code !== 404 && code !== OPERATION_NOT_PERMITTED;
  throw isAboutRecord ? new Refused(status, error) : new RetriableError(error);
}

function jsonOf(text: string): Partial<Record<"id" | "schema" | "message" | "error_code", unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {};
  } catch {
    return {};
  }
}
