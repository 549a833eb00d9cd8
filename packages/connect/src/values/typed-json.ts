/** The JSON of a value with a schema: as Kafka's JsonConverter writes it, or with readable decimals and times. */
import { ownValue } from "@vitrine/core";
import { type ConnectValue, DECIMAL, type Schema, type SchemaAndValue } from "../plugin/schema.ts";
import { decimalText } from "./decimal.ts";
import { exactDigits, hasExactDigits } from "./exact-digits.ts";
import { fitsSchema } from "./fits-schema.ts";
import { isList, jsonOf, parseJson } from "./json-value.ts";
import { shortestFloat32 } from "./numbers.ts";
import { isDecimal, isPlaceholderList, isTime, readableText, type ValueForms } from "./readable-text.ts";
import { checked, type Defaults } from "./typed-value.ts";

export interface JsonOptions extends ValueForms {
  readonly defaults: Defaults;
}

export function dataJson(data: SchemaAndValue, options: JsonOptions): string {
  const { schema, value } = data;
  const digits = typeof value === "number" ? exactDigits(data, "value") : undefined;
  if (!schema) return digits ?? jsonOf(value);
  const traits = traitsOf(schema);
  // One pass over the value is enough for most records.
  if (
    traits.isPlain &&
    !(traits.hasTime && options.isoTimes === true) &&
    digits === undefined &&
    fitsSchema(schema, value, options.defaults !== "null") &&
    !hasExactDigits(value)
  )
    return JSON.stringify(value);
  const valid = checked(schema, value, options.defaults, digits);
  if (digits !== undefined && schema.type === "float64") return digits;
  return written(traits, valid, options);
}

/** Whether `jsonOf` would write some part of the schema's values in another form. */
function hasOwnForm({ hasPairs, hasFloat32, hasDecimal, hasTime }: Traits, options: JsonOptions): boolean {
  if (hasDecimal && (options.numericDecimals || options.plainDecimals === true)) return true;
  return hasPairs || hasFloat32 || (hasTime && options.isoTimes === true);
}

function written(traits: Traits | undefined, value: ConnectValue, options: JsonOptions, digits?: string): string {
  if (traits === undefined || value === null || !hasOwnForm(traits, options)) return digits ?? jsonOf(value);
  const { schema, items, keys, values, fields } = traits;
  const text = readableText(schema, value, options);
  if (text !== null) return isDecimal(schema) ? text : `"${text}"`;
  if (schema.type === "float32" && typeof value === "number") return jsonOf(shortestFloat32(value));
  if (typeof value !== "object" || (isList(value) && isPlaceholderList(value))) return digits ?? jsonOf(value);
  if (value instanceof Uint8Array)
    return schema.name === DECIMAL && options.numericDecimals ? decimalText(schema, value) : jsonOf(value);
  if (isList(value))
    return `[${value.map((item, at) => written(items, item, options, exactDigits(value, String(at)))).join(",")}]`;
  const member = (name: string, of: Traits | undefined) =>
    written(of, ownValue(value, name) ?? null, options, exactDigits(value, name));
  if (fields !== undefined) {
    let members = "";
    for (const { name, prefix, traits: of } of fields) members += prefix + member(name, of);
    return `{${members}}`;
  }
  const names = Object.keys(value);
  if (keys === undefined || keys.schema.type === "string")
    return `{${names.map((name) => `${jsonOf(name)}:${member(name, values)}`).join(",")}}`;
  const key = (name: string) => written(keys, checked(keys.schema, mapKey(name), options.defaults), options);
  return `[${names.map((name) => `[${key(name)},${member(name, values)}]`).join(",")}]`;
}

function mapKey(name: string): ConnectValue {
  try {
    return parseJson(name);
  } catch {
    return name;
  }
}

/** A schema, with all that is the same for each of its values. */
interface Traits {
  readonly schema: Schema;
  readonly items: Traits | undefined;
  readonly keys: Traits | undefined;
  readonly values: Traits | undefined;
  /** `prefix` precedes the field's value in JSON: `"id":` for the first field, `,"total":` for a later one. */
  readonly fields: readonly { readonly name: string; readonly prefix: string; readonly traits: Traits }[] | undefined;
  /** `JSON.stringify` correctly writes every value that fits the schema. */
  readonly isPlain: boolean;
  readonly hasDecimal: boolean;
  readonly hasTime: boolean;
  readonly hasFloat32: boolean;
  /** It has a map whose keys are not strings, which is written as an array of pairs. */
  readonly hasPairs: boolean;
}

/** Records of a topic share a few schemas. */
const TRAITS = new WeakMap<Schema, Traits>();

function traitsOf(schema: Schema): Traits {
  let traits = TRAITS.get(schema);
  if (traits !== undefined) return traits;
  const { type } = schema;
  const [items, keys, values] = [schema.items, schema.keys, schema.values].map((of) => of && traitsOf(of));
  const fields = schema.fields?.map(({ field: name, schema: of }, at) => ({
    name,
    prefix: `${at === 0 ? "" : ","}${jsonOf(name)}:`,
    traits: traitsOf(of),
  }));
  const inner = [items, keys, values, ...(fields ?? []).map((field) => field.traits)].filter((of) => !!of);
  const hasPairs = (keys !== undefined && keys.schema.type !== "string") || inner.some((of) => of.hasPairs);
  const isUntyped = (type === "array" && items === undefined) || (type === "map" && values === undefined);
  traits = {
    schema,
    items,
    keys,
    values,
    fields,
    isPlain: type !== "bytes" && !isUntyped && !hasPairs && inner.every((of) => of.isPlain),
    hasDecimal: isDecimal(schema) || inner.some((of) => of.hasDecimal),
    hasTime: isTime(schema) || inner.some((of) => of.hasTime),
    hasFloat32: type === "float32" || inner.some((of) => of.hasFloat32),
    hasPairs,
  };
  TRAITS.set(schema, traits);
  return traits;
}
