/** AVRO, JSON_SR and PROTOBUF in Confluent's wire format. Each record is read with the schema that it names (XF12). */
import { LruMap, schemaIdHeader } from "@vitrine/core";
import { formats, StreamsError } from "@vitrine/streams/shared-serdes";
import { ValueError } from "../../language/errors.ts";
import type { Value } from "../../values/value.ts";
import type { RowCodec } from "../codec.ts";
import type { Wrapping } from "../wrapping.ts";
import { type RegistryAccess, requireRegistry, runBlocking } from "./connection.ts";
import type { RecordSchema } from "./record-schema.ts";
import { CACHED_MAX, lookUpSchema, type SchemaId } from "./schema-cache.ts";
import { type SchemaWriter, subjectOf, type TopicPart } from "./schema-format.ts";
import { chooseWriter, parseSchema, schemaFormatOf } from "./schemas.ts";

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
  const readers = new LruMap<SchemaId, (payload: Uint8Array) => Value>(CACHED_MAX);
  let writer = registry.nonBlocking?.writers.get(subjectOf(part));

  function readerOf(id: SchemaId): (payload: Uint8Array) => Value {
    const schema = lookUpSchema(registry, id);
    const read = readerFor(schema);
    if (schema.isConfidential !== true) return read;
    return (payload) => {
      try {
        return read(payload);
      } catch {
        throw new ValueError("it belongs to another topic, so the reason is not shown; check the record with PRINT");
      }
    };
  }

  function readerFor(schema: RecordSchema): (payload: Uint8Array) => Value {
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
        return toRow((readers.get(id) ?? readers.put(id, readerOf(id)))(frame.payload));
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
