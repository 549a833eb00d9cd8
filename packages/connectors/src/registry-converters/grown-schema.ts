/** Infers one schema for schemaless values, and extends it as new fields appear. */
import { type ConnectValue, isMembers, type Schema, type SchemaField, schemaOf } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";

/** What a value without a schema is written by: every field may be missing. */
export function firstSchemaOf(value: ConnectValue): Schema {
  if (isMembers(value)) return grown({ type: "struct", fields: [] }, value)!;
  if (!Array.isArray(value)) return schemaOf(value);
  // Every item counts: a later one may have fields or fractions that the first does not.
  const items = value as readonly ConnectValue[];
  const first = items.find((item) => item !== null && !(Array.isArray(item) && item.length === 0)) ?? items[0] ?? null;
  const schema = grown({ type: "array", items: { ...firstSchemaOf(first), optional: true } }, value);
  if (schema !== null) return schema;
  throw new Error(
    "the items of an array have different types, so no schema can be derived; register one that fits, and set use.latest.version=true",
  );
}

/**
 * The same schema where it has a place for all of the value; otherwise one that does and that reads what was written by this one: with more fields at
 * the end, and fractions where whole numbers were. null: there is none, because a text stands where a number was, or the like.
 */
export function grown(schema: Schema, value: ConnectValue): Schema | null {
  if (value === null) return schema.optional === true ? schema : { ...schema, optional: true };
  switch (schema.type) {
    case "struct":
      return isMembers(value) ? grownStruct(schema, value) : null;
    case "array":
      return Array.isArray(value) ? grownArray(schema, value as readonly ConnectValue[]) : null;
    case "int64": {
      if (typeof value === "bigint" || Number.isInteger(value)) return schema;
      return typeof value === "number" ? { ...schema, type: "float64" } : null;
    }
    // A bigint has more digits than a fraction keeps.
    case "float64":
      return typeof value === "number" ? schema : null;
    default:
      return schemaOf(value).type === schema.type ? schema : null;
  }
}

function grownStruct(schema: Schema, value: { readonly [name: string]: ConnectValue }): Schema | null {
  const { fields = [] } = schema;
  const places = placesOf(fields);
  let next: SchemaField[] | null = null;
  // Without a list of the members: most records fit, and this is all that is asked of them.
  for (const field in value) {
    const member = ownValue(value, field) ?? null;
    const at = places.get(field);
    if (at === undefined) {
      // What has never been anything but null has no type yet, and is as good as missing.
      if (member !== null) (next ??= [...fields]).push({ field, schema: { ...firstSchemaOf(member), optional: true } });
      continue;
    }
    const { schema: of } = fields[at]!;
    const wider = grown(of, member);
    if (wider === null) return null;
    if (wider !== of) (next ??= [...fields])[at] = { field, schema: wider };
  }
  return next === null ? schema : { ...schema, fields: next };
}

const placesOfFields = new WeakMap<readonly SchemaField[], ReadonlyMap<string, number>>();

function placesOf(fields: readonly SchemaField[]): ReadonlyMap<string, number> {
  let places = placesOfFields.get(fields);
  if (places === undefined) placesOfFields.set(fields, (places = new Map(fields.map(({ field }, at) => [field, at]))));
  return places;
}

function grownArray(schema: Schema, values: readonly ConnectValue[]): Schema | null {
  let items = schema.items ?? schemaOf(null);
  for (const value of values) {
    const next = grown(items, value);
    if (next === null) return null;
    items = next;
  }
  return items === schema.items ? schema : { ...schema, items };
}

/** Every field may be missing, as in those that `grown` makes; a format may have no word for that, as Protobuf for lists. */
export function loosened(schema: Schema): Schema {
  const { fields, items } = schema;
  const optional = (of: Schema): Schema => ({ ...loosened(of), optional: true });
  return {
    ...schema,
    ...(fields && { fields: fields.map(({ field, schema: of }) => ({ field, schema: optional(of) })) }),
    ...(items && { items: optional(items) }),
  };
}
