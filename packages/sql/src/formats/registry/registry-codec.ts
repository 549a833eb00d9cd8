/** AVRO, JSON_SR and PROTOBUF in Confluent's wire format. Each record is read with the schema that it names (XF12). */
import { schemaIdHeader } from "@vitrine/core";
import type { FetchedSchema } from "@vitrine/schema-registry/client-protocol";
import { formats, StreamsError } from "@vitrine/streams/shared-serdes";
import { ValueError } from "../../language/errors.ts";
import type { Value } from "../../values/value.ts";
import type { RowCodec } from "../codec.ts";
import type { Wrapping } from "../wrapping.ts";
import { type RegistryAccess, type RegistryAddress, requireRegistry, runBlocking } from "./connection.ts";
import { subjectOf, type TopicPart } from "./schema-format.ts";
import { chooseWriter, parseSchema, schemaFormatOf, type SchemaWriter, schemaWithId } from "./schemas.ts";

type SchemaId = number | string;

/** Entries of each cache. The records of a topic share a few schemas. */
const CACHED_MAX = 1_000;
/** A lookup blocks every query, so one that failed is not repeated for each record. */
const FAILURE_CACHED_MS = 10_000;

type Lookup = { readonly schema: FetchedSchema } | { readonly error: unknown; readonly expiresMs: number };

const lookups = new WeakMap<RegistryAddress, Map<SchemaId, Lookup>>();

function cache<Entry>(entries: Map<SchemaId, Entry>, id: SchemaId, entry: Entry): Entry {
  if (entries.size >= CACHED_MAX) entries.delete(entries.keys().next().value!);
  entries.set(id, entry);
  return entry;
}

/** Blocks if the schema is not cached. Throws a `ValueError` if there is none, and a `StreamsError` in an outage. */
export function lookUpSchema(registry: RegistryAddress, id: SchemaId): FetchedSchema {
  if (!lookups.has(registry)) lookups.set(registry, new Map());
  const known = lookups.get(registry)!;
  const lookup = known.get(id);
  if (lookup !== undefined && "schema" in lookup) return lookup.schema;
  if (lookup !== undefined && performance.now() < lookup.expiresMs) throw lookup.error;
  try {
    const schema = runBlocking(registry, schemaWithId(id));
    cache(known, id, { schema });
    return schema;
  } catch (error) {
    if (!(error instanceof StreamsError)) cache(known, id, { error, expiresMs: performance.now() + FAILURE_CACHED_MS });
    throw error;
  }
}

/** A `StreamsError` retains its class, because that decides whether the task is retried. */
function explained(what: string, error: unknown): Error {
  if (error instanceof StreamsError) return error;
  return new ValueError(`${what}: ${formats().truncated((error as Error).message)}`);
}

export function registryCodec(access: RegistryAccess, part: TopicPart, wrapping: Wrapping): RowCodec {
  const { format, isKey } = part;
  const { type, wanted, toRow, toValue } = wrapping;
  const registry = requireRegistry(access, `the format ${format.name}`);
  const { frameOf, framed } = formats();
  const readers = new Map<SchemaId, (payload: Uint8Array) => Value>();
  let writer: SchemaWriter | null = null;

  function readerOf(id: SchemaId): (payload: Uint8Array) => Value {
    const schema = lookUpSchema(registry, id);
    try {
      return schemaFormatOf(format).reader(parseSchema(schema, format), type, wanted);
    } catch (error) {
      return () => {
        throw error;
      };
    }
  }

  /** Its errors affect every row, so they stop the query instead of skipping the row. */
  function loadWriter(): SchemaWriter {
    try {
      return runBlocking(registry, chooseWriter(part, type));
    } catch (error) {
      if (error instanceof StreamsError) throw error;
      throw new StreamsError(
        `cannot write with a schema of the subject ${subjectOf(part)}: ${(error as Error).message}`,
      );
    }
  }

  return {
    decode(bytes, headers) {
      const frame = frameOf(bytes, schemaIdHeader(headers, isKey ? "key" : "value"));
      if (frame === null)
        throw new ValueError(`the bytes have no schema id, which ${format.name} needs; check the format with PRINT`);
      const id = frame.schema;
      try {
        return toRow((readers.get(id) ?? cache(readers, id, readerOf(id)))(frame.payload));
      } catch (error) {
        throw explained(`cannot read data of schema ${id}`, error);
      }
    },
    encode(row) {
      const value = toValue(row);
      if (value === null) return null;
      writer ??= loadWriter();
      try {
        return framed(writer.id, writer.write(value));
      } catch (error) {
        throw explained(`cannot write the row with schema ${writer.id}`, error);
      }
    },
  };
}
