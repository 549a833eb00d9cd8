/** Objects as Avro container files, each with one schema (IO85, IO86). */
import { isDeepStrictEqual } from "node:util";
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { LruMap } from "@vitrine/core";
import { type AvroSchema, encodeAvro, parseSchemaText, resolveAvro } from "@vitrine/formats/codecs";
import { avroFormat } from "../registry-converters/avro/avro-format.ts";
import { ANYTHING, anything } from "./avro-anything.ts";
import { avroContainer } from "./avro-container.ts";
import type { Encoder, ObjectFormat, Prepared } from "./object-format.ts";
import { projects, type S3Config } from "./s3-settings.ts";

interface AvroEncoder extends Encoder {
  readonly schema: Schema | null;
  readonly avro: AvroSchema;
  readonly rowOf: (value: ConnectValue) => Uint8Array;
}

const ENCODERS_MAX = 1_000;

export function avroObjectFormat(config: S3Config): ObjectFormat {
  const converter = avroFormat({
    writesMetadata: config["connect.meta.data"],
    scrubsNames: true,
    keepsNulls: true,
    qualifiesBranches: false,
  });
  // A converter may create an equal schema for each record.
  const byText = new LruMap<string, Pick<AvroEncoder, "id" | "avro" | "encode">>(ENCODERS_MAX);
  const compile = (text: string) => {
    if (byText.has(text)) return byText.get(text)!;
    const avro = parseSchemaText("AVRO", text, []) as AvroSchema | string;
    if (typeof avro === "string")
      throw new Error(`the record's schema is not valid in Avro: ${avro}; use a transform or another format.class`);
    const encode = async (rows: readonly unknown[]) =>
      avroContainer(avro.text, rows as readonly Uint8Array[], config["avro.codec"]);
    return byText.put(text, { id: text, avro, encode });
  };
  const schemaless: AvroEncoder = {
    ...compile(ANYTHING),
    schema: null,
    rowOf: (value) => encodeAvro(schemaless.avro.root, anything(value), "plain"),
  };
  const encoders = new WeakMap<Schema, AvroEncoder>();
  const encoderOf = (given: Schema): AvroEncoder => {
    if (encoders.has(given)) return encoders.get(given)!;
    // Null values are never stored, and query engines expect a record at the top, not a union.
    const schema = { ...given, optional: false };
    const compiled = compile(converter.textOf(schema));
    const write = converter.writer(compiled.avro);
    return encoders.set(given, { ...compiled, schema, rowOf: (value) => write(schema, value) }).get(given)!;
  };
  return {
    extension: ".avro",
    contentType: "application/avro",
    prepare({ schema, value }) {
      const encoder = schema ? encoderOf(schema) : schemaless;
      // The copy releases the encoder's larger buffer.
      const row = Buffer.from(encoder.rowOf(value));
      return { encoder, row, sizeBytes: row.length };
    },
    ...(projects(config) ? { project } : {}),
  };
}

function project<One extends Prepared>(records: readonly One[]): readonly One[] {
  const encoders = [...new Map(records.map(({ encoder }) => [encoder.id, encoder as AvroEncoder])).values()];
  const widest = (own: AvroEncoder) => encoders.reduce((best, other) => (canHold(other, best) ? other : best), own);
  const targets = new Map(encoders.map((own) => [own.id, widest(own)]));
  return records.map((record) => {
    const [own, encoder] = [record.encoder as AvroEncoder, targets.get(record.encoder.id)!];
    if (encoder.id === own.id) return record;
    return { ...record, encoder, row: resolveAvro(encoder.avro.root, own.avro.root, record.row as Uint8Array) };
  });
}

function canHold(wide: AvroEncoder, narrow: AvroEncoder): boolean {
  if (wide === narrow || wide.schema === null || narrow.schema === null) return false;
  return covers(wide.schema, narrow.schema, []) && wide.avro.differencesFrom(narrow.avro).length === 0;
}

/** Avro's resolution alone would drop fields, round longs and reinterpret logical types. */
function covers(wide: Schema | undefined, narrow: Schema | undefined, enclosing: readonly Schema[]): boolean {
  if (narrow === undefined || enclosing.includes(narrow)) return true;
  if (wide?.type !== narrow.type || wide.name !== narrow.name) return false;
  const path = [...enclosing, narrow];
  const fields = new Map(wide.fields?.map(({ field, schema }) => [field, schema]));
  return (
    isDeepStrictEqual({ ...wide.parameters }, { ...narrow.parameters }) &&
    covers(wide.items, narrow.items, path) &&
    covers(wide.values, narrow.values, path) &&
    (narrow.fields ?? []).every(({ field, schema }) => covers(fields.get(field), schema, path))
  );
}
