/** Normalizes our records and Debezium's to one form, without the fields that differ between runs. */
import type { ConnectValue, Schema, SchemaAndValue, SourceRecord } from "@vitrine/connect/plugin";
import type { Printed, PrintedRecord } from "./debezium.ts";

export type Members = Record<string, unknown>;

/** Numbers in one spelling and bytes as hex, following the schema. */
function canonical(schema: Schema | null | undefined, value: unknown): unknown {
  if (value === null || value === undefined || !schema) return value;
  if (value instanceof Uint8Array) return Buffer.from(value).toString("hex");
  if (schema.type === "float32") return Math.fround(Number(value));
  if (schema.type === "float64") return Number(value);
  if (schema.type.startsWith("int")) return BigInt(value as string).toString();
  if (Array.isArray(value)) return value.map((item) => canonical(schema.items, item));
  if (typeof value !== "object") return value;
  const schemaOf = (name: string) => schema.values ?? schema.fields?.find(({ field }) => field === name)?.schema;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, canonical(schemaOf(name), member)]));
}

function canonicalSchema(schema: Schema): Schema {
  const { default: initial, fields } = schema;
  return {
    ...schema,
    ...(initial === undefined ? {} : { default: canonical(schema, initial) as ConnectValue }),
    ...(fields && { fields: fields.map(({ field, schema: one }) => ({ field, schema: canonicalSchema(one) })) }),
  };
}

const part = ({ schema, value }: Printed | SchemaAndValue): Printed => ({
  schema: schema ? canonicalSchema(schema) : null,
  value: canonical(schema, value),
});

/** Replaces a value that depends on the clock, the slot or the product by whether it is there. */
function blank(members: Members, names: readonly string[]): void {
  for (const name of names) members[name] = typeof members[name];
}

export function comparedRecord(record: PrintedRecord | SourceRecord): PrintedRecord {
  // Debezium has no header for exact values, which the comparison of database copies checks, nor for a truncate.
  const shared = (record.headers ?? []).filter(
    (header) => !("key" in header && /^__vitrine\.(?:value\.exact|value\.columns|truncate)$/.test(header.key)),
  );
  const headers = shared.map((header): [string, Printed] => {
    const [name, content] = "key" in header ? [header.key, header] : header;
    return [name, name.endsWith(".runId") ? { ...part(content), value: typeof content.value } : part(content)];
  });
  const value = part(record.value);
  const envelope = value.value as Members | null;
  if (envelope !== null) {
    const source = envelope["source"] as Members;
    // Debezium leaves the default of the schema to the converter.
    source["snapshot"] ??= "false";
    blank(envelope, ["ts_ms", "ts_us", "ts_ns"]);
    blank(source, ["version", "sequence"]);
    if (envelope["op"] === "r") {
      blank(source, ["ts_ms", "ts_us", "ts_ns", "lsn"]);
      delete source["txId"];
      // The order of the tables is not defined.
      source["snapshot"] = String(source["snapshot"]).replace(/^(?:first|last).*/, "first or last");
    }
  }
  return { topic: record.topic, key: part(record.key ?? { value: null }), value, headers };
}

/** The paths at which two values differ, with both sides. */
export function differencesOf(ours: unknown, theirs: unknown, path = ""): string[] {
  if (typeof ours !== "object" || typeof theirs !== "object" || ours === null || theirs === null) {
    const shown = (value: unknown) => String(JSON.stringify(value)).slice(0, 120);
    return Object.is(ours, theirs) ? [] : [`${path}: ${shown(ours)}, expected ${shown(theirs)}`];
  }
  const [a, b] = [new Map(Object.entries(ours)), new Map(Object.entries(theirs))];
  return [...new Set([...a.keys(), ...b.keys()])].flatMap((name) =>
    differencesOf(a.get(name), b.get(name), `${path}.${name}`),
  );
}
