/** The schemas that records name. All queries share one thread, so none may block it for a lookup (XF17). */
import { LruMap, schemaIdHeader } from "@vitrine/core";
import type { Header } from "@vitrine/streams";
import { formats, PendingError, RetriableError, StreamsError } from "@vitrine/streams/shared-serdes";
import type { TopicLayout } from "../../catalog/definitions.ts";
import { SqlError } from "../../language/errors.ts";
import { usesRegistry } from "../check-format.ts";
import { type RegistryAccess, type RegistryAddress, runBlocking } from "./connection.ts";
import { fetchRecordSchema, type RecordSchema } from "./record-schema.ts";
import { schemaWithId } from "./schemas.ts";

export type SchemaId = number | string;

/** Entries of each cache. The records of a topic share a few schemas. */
export const CACHED_MAX = 1_000;
/** More than the keys and values of one poll, each of which may name another id. */
const PREFETCHED_MAX = 50_000;
/** The lookup of an unknown id is not repeated for each record. */
const FAILURE_CACHED_MS = 10_000;
/** Long enough for the queries that waited to see the error. */
const OUTAGE_CACHED_MS = 1_000;
/** A magic byte, and an id or a GUID. */
const [ID_PREFIX_BYTES, GUID_PREFIX_BYTES] = [5, 17];

type Outcome = { readonly schema: RecordSchema } | { readonly error: unknown; readonly expiresMs: number };

const lookups = new WeakMap<RegistryAddress, LruMap<SchemaId, Outcome | Promise<Outcome>>>();

/** By the address of one query, so that other queries evict nothing that it has yet to decode. */
const lastOutcomes = new WeakMap<RegistryAddress, LruMap<SchemaId, Outcome>>();

function lookupsOf(registry: RegistryAddress) {
  const shared = registry.shared ?? registry;
  if (!lookups.has(shared)) lookups.set(shared, new LruMap(CACHED_MAX));
  return lookups.get(shared)!;
}

const keyOf = ({ readers }: RegistryAddress, id: SchemaId) => (readers === undefined ? id : `${id} ${readers.key}`);

function knownLookup(registry: RegistryAddress, id: SchemaId): Outcome | Promise<Outcome> | undefined {
  const known = lookupsOf(registry).get(keyOf(registry, id));
  return known !== undefined && "error" in known && performance.now() >= known.expiresMs ? undefined : known;
}

function failureOf(cause: unknown): Outcome {
  const error = cause instanceof SqlError && cause.code === "serverError" ? new RetriableError(cause.message) : cause;
  return {
    error,
    expiresMs: performance.now() + (error instanceof StreamsError ? OUTAGE_CACHED_MS : FAILURE_CACHED_MS),
  };
}

/** Queries that need the same schema share one request. */
function load(registry: RegistryAddress, id: SchemaId): Outcome | Promise<Outcome> {
  const remember = (lookup: Outcome | Promise<Outcome>) => lookupsOf(registry).put(keyOf(registry, id), lookup);
  return (
    knownLookup(registry, id) ??
    remember(
      fetchRecordSchema(registry, id, () => schemaWithId(id))
        .then((schema) => ({ schema }), failureOf)
        .then(remember),
    )
  );
}

/** A blocking request cannot act as the readers. Their lookups were prefetched, and count even if they have expired. */
function prefetched(registry: RegistryAddress, id: SchemaId): Outcome {
  const outcome = lastOutcomes.get(registry)?.get(id);
  if (outcome === undefined) throw new RetriableError(`schema ${id} is no longer cached; retry the query`);
  return outcome;
}

function loadBlocking(registry: RegistryAddress, id: SchemaId): Outcome | Promise<Outcome> {
  if (registry.readers !== undefined) return prefetched(registry, id);
  const known = knownLookup(registry, id);
  if (known !== undefined && !(known instanceof Promise)) return known;
  try {
    return lookupsOf(registry).put(id, { schema: runBlocking(registry, schemaWithId(id)) });
  } catch (error) {
    if (error instanceof StreamsError) throw error;
    return lookupsOf(registry).put(id, failureOf(error));
  }
}

/**
 * If the schema is not cached, it throws a `PendingError` with a non-blocking address, and blocks with any other.
 * It throws a `StreamsError` in an outage, and another error if there is no such schema.
 */
export function lookUpSchema(registry: RegistryAddress, id: SchemaId): RecordSchema {
  const lookup = registry.nonBlocking === undefined ? loadBlocking(registry, id) : load(registry, id);
  if (lookup instanceof Promise) throw new PendingError(`schema ${id} is being looked up`, lookup);
  if ("error" in lookup) throw lookup.error;
  return lookup.schema;
}

/** A string has one character per byte. */
type EncodedRecord = Readonly<Record<"key" | "value", Uint8Array | string | null>> & {
  readonly headers: readonly Header[];
};

function idsIn(records: readonly EncodedRecord[], part: "key" | "value"): Set<SchemaId> {
  const ids = new Set<SchemaId>();
  let lastPrefix: string | null = null;
  for (const record of records) {
    let bytes = record[part];
    if (bytes === null) continue;
    const header = schemaIdHeader(record.headers, part);
    if (typeof bytes === "string") {
      const prefix: string = bytes.slice(0, bytes.charCodeAt(0) === 0 ? ID_PREFIX_BYTES : GUID_PREFIX_BYTES);
      if (header === null && prefix === lastPrefix) continue;
      lastPrefix = header === null ? prefix : null;
      bytes = Buffer.from(prefix, "latin1");
    }
    const frame = formats().frameOf(bytes, header);
    if (frame !== null) ids.add(frame.schema);
  }
  return ids;
}

/** Caches the schemas that the records name, so that decoding them does not block. It rejects only in an outage. */
export async function prefetchSchemas(
  registry: RegistryAccess,
  { keyFormat, valueFormat, columns }: TopicLayout,
  records: readonly EncodedRecord[],
): Promise<void> {
  if (registry === null) return;
  const keyIds = usesRegistry(keyFormat) && columns[0]?.role === "key" ? idsIn(records, "key") : [];
  for (const id of [...keyIds, ...(usesRegistry(valueFormat) ? idsIn(records, "value") : [])]) {
    const outcome = await load(registry, id);
    if ("error" in outcome && outcome.error instanceof StreamsError) throw outcome.error;
    if (registry.readers === undefined) continue;
    if (!lastOutcomes.has(registry)) lastOutcomes.set(registry, new LruMap(PREFETCHED_MAX));
    lastOutcomes.get(registry)!.set(id, outcome);
  }
}
