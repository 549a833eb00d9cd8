/** Infers one schema for schemaless values, and extends it as new fields appear. */
import { type ConnectValue, isMembers, type Schema, type SchemaField, schemaOf } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";

/** Infers a schema in which every field is optional. */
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
 * Returns `schema` itself if the value fits. Otherwise returns a backward-compatible extension, with new fields at the
 * end and integers widened to floats. Null if the types conflict, such as a string in a number field.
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
    // A bigint would lose digits as a float64.
    case "float64":
      return typeof value === "number" ? schema : null;
    default:
      return schemaOf(value).type === schema.type ? schema : null;
  }
}

function grownStruct(schema: Schema, value: { readonly [name: string]: ConnectValue }): Schema | null {
  const { fields = [] } = schema;
  const indexes = indexesOf(fields);
  let next: SchemaField[] | null = null;
  // `for...in` allocates nothing, and most records need only this check.
  for (const field in value) {
    const member = ownValue(value, field) ?? null;
    const at = indexes.get(field);
    if (at === undefined) {
      // A field that has only been null has no type yet, so it is treated as absent.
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

const fieldIndexes = new WeakMap<readonly SchemaField[], ReadonlyMap<string, number>>();

function indexesOf(fields: readonly SchemaField[]): ReadonlyMap<string, number> {
  let indexes = fieldIndexes.get(fields);
  if (indexes === undefined) fieldIndexes.set(fields, (indexes = new Map(fields.map(({ field }, at) => [field, at]))));
  return indexes;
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

/** Makes every field optional again, as `grown` does. A format can lose that, as Protobuf does for lists. */
export function loosened(schema: Schema): Schema {
  const { fields, items } = schema;
  const optional = (of: Schema): Schema => ({ ...loosened(of), optional: true });
  return {
    ...schema,
    ...(fields && { fields: fields.map(({ field, schema: of }) => ({ field, schema: optional(of) })) }),
    ...(items && { items: optional(items) }),
  };
}
