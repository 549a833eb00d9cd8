/**
 * The Schema Registry client. An operation is an `Exchange`, which does no I/O. `runExchange` or `runExchangeSync` runs
 * it over the caller's transport, which adds credentials, timeouts and failover.
 */
import type { ResolvedReference, SchemaReference, SchemaType } from "./schema.ts";

export const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;
const REFERENCES_MAX = 1_000;
/** Characters of the registry's message in an error. */
const SHOWN_MAX = 1_000;
/** The subject or the whole registry is read-only for now. */
const OPERATION_NOT_PERMITTED = 42205;

export interface RegistryRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly body?: SchemaBody;
}

export interface SchemaBody {
  readonly id?: number;
  readonly version?: number;
  readonly schema: string;
  readonly schemaType?: SchemaType;
  readonly references?: readonly SchemaReference[];
}

/** Yields requests, and is resumed with the bodies of their responses. A failed request throws at its `yield`. */
export type Exchange<Result> = Generator<RegistryRequest, Result, SchemaBody>;

export interface RegisteredSchema {
  readonly id: number;
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly ResolvedReference[];
}

export interface FetchedSchema extends RegisteredSchema {
  readonly directReferences: readonly SchemaReference[];
}

/** The registry's own rejection of a schema, id or subject. */
export class RegistryRejection extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function isNotFound(error: unknown): error is RegistryRejection {
  return error instanceof RegistryRejection && error.status === 404;
}

export async function runExchange<Result>(
  exchange: Exchange<Result>,
  send: (request: RegistryRequest) => Promise<SchemaBody>,
): Promise<Result> {
  let step = exchange.next();
  while (step.done !== true)
    step = await send(step.value).then(
      (body) => exchange.next(body),
      (error: unknown) => exchange.throw(error),
    );
  return step.value;
}

export function runExchangeSync<Result>(
  exchange: Exchange<Result>,
  send: (request: RegistryRequest) => SchemaBody,
): Result {
  let step = exchange.next();
  while (step.done !== true) {
    let body: SchemaBody;
    try {
      body = send(step.value);
    } catch (error) {
      step = exchange.throw(error);
      continue;
    }
    step = exchange.next(body);
  }
  return step.value;
}

export function* single(request: RegistryRequest): Exchange<SchemaBody> {
  return yield request;
}

/** Null if the subject or schema does not exist. */
export function* optional<Result>(exchange: Exchange<Result>): Exchange<Result | null> {
  try {
    return yield* exchange;
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

/** By id or GUID; a schema that is found by GUID has the id 0. */
export function* fetchSchema(id: number | string): Exchange<FetchedSchema> {
  const body = yield { method: "GET", path: `/schemas/${typeof id === "number" ? "ids" : "guids"}/${id}` };
  return yield* fetched(typeof id === "number" ? id : 0, body);
}

export function* fetchLatest(subject: string): Exchange<FetchedSchema> {
  const body = yield versionRequest(subject, "latest");
  return yield* fetched(body.id!, body);
}

/** The subject's last `depth` versions, newest first, without deleted ones. */
export function* fetchHistory(subject: string, depth: number): Exchange<FetchedSchema[]> {
  const latest = depth === 0 ? null : yield* optional(single(versionRequest(subject, "latest")));
  if (latest === null) return [];
  const { version = 1 } = latest;
  const found: FetchedSchema[] = [];
  for (let age = 0; age < Math.min(depth, version); age++) {
    const body = age === 0 ? latest : yield* optional(single(versionRequest(subject, version - age)));
    if (body !== null) found.push(yield* fetched(body.id!, body));
  }
  return found;
}

function versionRequest(subject: string, version: number | "latest", query = ""): RegistryRequest {
  return { method: "GET", path: `/subjects/${encodeURIComponent(subject)}/versions/${version}${query}` };
}

/** Looks a schema up in a subject, or registers it there. Only a lookup is certain to return the version. */
export function* submitSchema(
  subject: string,
  body: SchemaBody,
  { registers, normalizes }: { readonly registers: boolean; readonly normalizes: boolean },
): Exchange<SchemaBody> {
  const path = `/subjects/${encodeURIComponent(subject)}${registers ? "/versions" : ""}?normalize=${normalizes}`;
  return yield { method: "POST", path, body };
}

/** Each schema follows those that it refers to. */
export function* resolveReferences(references: readonly SchemaReference[]): Exchange<ResolvedReference[]> {
  const found = new Map<string, string>();
  yield* resolveInto(references, found, []);
  return Array.from(found, ([name, text]) => ({ name, text }));
}

function* fetched(id: number, { schema, schemaType, references }: SchemaBody): Exchange<FetchedSchema> {
  const directReferences = references ?? [];
  const resolved = yield* resolveReferences(directReferences);
  return { id, type: schemaType ?? "AVRO", text: schema, references: resolved, directReferences };
}

/** `ancestors` are the references that led to these. */
function* resolveInto(
  references: readonly SchemaReference[],
  found: Map<string, string>,
  ancestors: readonly SchemaReference[],
): Exchange<void> {
  for (const { name, subject, version } of references) {
    if (found.has(name)) continue;
    if (ancestors.some((one) => one.name === name && one.subject === subject && one.version === version))
      throw new Error(`version ${version} of the subject ${subject} has a cyclic schema reference`);
    if (found.size >= REFERENCES_MAX) throw new Error(`a schema refers to more than ${REFERENCES_MAX} others`);
    const body = yield versionRequest(subject, version, "?deleted=true");
    yield* resolveInto(body.references ?? [], found, [...ancestors, { name, subject, version }]);
    found.set(name, body.schema);
  }
}

export type RegistryResponse =
  | { readonly outcome: "ok"; readonly body: SchemaBody }
  /** `rejected`: the schema, id or subject is at fault. `unavailable`: the same request may succeed later. */
  | { readonly outcome: "rejected" | "unavailable"; readonly message: string }
  /** From a proxy or another server. */
  | { readonly outcome: "foreign" };

/**
 * Only a registry's own rejection can be a record's fault. If rejected credentials, or a response from a proxy or the
 * wrong server, counted as one, a client that tolerates bad records would skip them all.
 */
export function readResponse(url: string, status: number, text: string): RegistryResponse {
  const json = jsonOf(text);
  const { id, schema, message, error_code: code } = json;
  if (status === 200 && (typeof id === "number" || typeof schema === "string"))
    return { outcome: "ok", body: json as SchemaBody };
  if (typeof code !== "number" || typeof message !== "string") return { outcome: "foreign" };
  // A plain 404 is an unknown path, not an unknown subject or schema.
  const isRejected = [404, 409, 413, 422].includes(status) && code !== 404 && code !== OPERATION_NOT_PERMITTED;
  return {
    outcome: isRejected ? "rejected" : "unavailable",
    // Callers continue the sentence with their advice.
    message: `the schema registry at ${url} responded ${status}: ${message.slice(0, SHOWN_MAX).replace(/\.$/, "")}`,
  };
}

function jsonOf(text: string): Partial<Record<"id" | "schema" | "message" | "error_code", unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {};
  } catch {
    return {};
  }
}
