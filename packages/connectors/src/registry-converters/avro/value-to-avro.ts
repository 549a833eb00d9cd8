/** Connect's values as input for Avro's encoder: a decimal has its scale, and a union names its branch. */
import { type ConnectValue, DECIMAL, exactDigits, type Schema } from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import { type AvroInput, Numeral, ScaledBytes } from "@vitrine/formats/codecs";
import type { AvroOptions } from "./avro-options.ts";
import { ENUM, FIXED_NAME, FIXED_SIZE, scrubbed, scrubbedFullName, UNION } from "./names.ts";

type Members = { readonly [name: string]: ConnectValue };

/** `schema` null: the value has none, and the encoder reports what does not fit. */
export function avroValue(schema: Schema | null, value: ConnectValue, options: AvroOptions): AvroInput {
  if (typeof value === "number" && schema?.type === "float32") return Math.fround(value);
  if (value === null || typeof value !== "object") return value;
  if (value instanceof Uint8Array)
    return schema?.name === DECIMAL ? new ScaledBytes(value, scaleOf(schema, "")) : value;
  const part = (of: Schema | undefined, name: string | number, item: ConnectValue) => {
    // Without a schema, a number with more digits than a double may be meant for a decimal.
    const digits = of === undefined && typeof item === "number" ? exactDigits(value, String(name)) : undefined;
    return digits === undefined ? avroValue(of ?? null, item, options) : new Numeral(digits);
  };
  if (Array.isArray(value)) return (value as readonly ConnectValue[]).map((item, at) => part(schema?.items, at, item));
  const members = value as Members;
  if (schema === null || schema.type !== "struct")
    return objectOf(Object.entries(members).map(([name, item]) => [name, part(schema?.values, name, item)]));
  const fields = schema.fields ?? [];
  if (schema.name !== UNION)
    return objectOf(
      fields.map(({ field, schema: of }) => [
        options.scrubsNames ? scrubbed(field) : field,
        avroValue(of, ownValue(members, field) ?? null, options),
      ]),
    );
  const [set, second] = fields.filter(({ field }) => (ownValue(members, field) ?? null) !== null);
  if (set === undefined) return null;
  if (second !== undefined) throw new Error(`a union has values for both ${set.field} and ${second.field}`);
  const branch = branchOf(set.schema);
  const inner = avroValue(set.schema, ownValue(members, set.field)!, options);
  return objectOf([[options.scrubsNames ? scrubbedFullName(branch) : branch, inner]]);
}

export function scaleOf({ parameters = {} }: Schema, path: string): number {
  const scale = Number(ownValue(parameters, "scale") ?? Number.NaN);
  if (!Number.isInteger(scale)) throw new Error(`${path || "the schema"}: a Decimal needs the parameter scale`);
  return scale;
}

const KINDS: Readonly<Partial<Record<Schema["type"], string>>> = {
  int8: "int",
  int16: "int",
  int32: "int",
  int64: "long",
  float32: "float",
  float64: "double",
};

function branchOf({ type, name, parameters = {} }: Schema): string {
  if (type === "struct" && name !== undefined) return name;
  if (type === "bytes" && name !== undefined && ownValue(parameters, FIXED_SIZE) !== undefined)
    return ownValue(parameters, FIXED_NAME) ?? name;
  return (type === "string" ? ownValue(parameters, ENUM) : undefined) ?? KINDS[type] ?? type;
}
