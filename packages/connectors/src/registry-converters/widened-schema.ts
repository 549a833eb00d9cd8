/** Widens a schema so that it also reads what its predecessor wrote, without changing any value (IO103). */
import type { Schema, SchemaField } from "@vitrine/connect/plugin";

/** The parameter of a field that only earlier versions write. */
const DROPPED = "connect.dropped";

/**
 * A field stays optional if it was, and a new one without a default becomes optional. With `keepsDropped`, fields that
 * only `previous` has stay as optional ones.
 */
export function widenedSchema(root: Schema, previous: Schema, keepsDropped: boolean): Schema {
  // A struct may contain itself, or occur twice under one name.
  const known = new Map<readonly SchemaField[], SchemaField[]>();
  const widenFields = (fields: readonly SchemaField[], before: readonly SchemaField[]): SchemaField[] => {
    let result = known.get(fields);
    if (result !== undefined) return result;
    known.set(fields, (result = []));
    const remaining = new Map(before.map(({ field, schema }) => [field, schema]));
    for (const { field, schema } of fields) {
      result.push({ field, schema: widen(schema, remaining.get(field)) });
      remaining.delete(field);
    }
    for (const [field, { default: _default, ...schema }] of keepsDropped ? remaining : []) {
      const parameters = { ...schema.parameters, [DROPPED]: "true" };
      result.push({ field, schema: { ...schema, optional: true, parameters } });
    }
    return result;
  };
  const widen = (schema: Schema, before: Schema | undefined): Schema => {
    if (before === undefined) return schema.default === undefined ? { ...schema, optional: true } : schema;
    const { fields, items, values } = schema;
    return {
      ...schema,
      ...(before.optional === true && { optional: true }),
      ...(fields && before.fields && { fields: widenFields(fields, before.fields) }),
      ...(items && before.items && { items: widen(items, before.items) }),
      ...(values && before.values && { values: widen(values, before.values) }),
    };
  };
  return widen(root, previous);
}

/** A sink must not take a dropped column for a null one. The schema must not contain itself. */
export function withoutDroppedFields(schema: Schema): Schema {
  const { items, values } = schema;
  const fields = schema.fields
    ?.filter((one) => !Object.hasOwn(one.schema.parameters ?? {}, DROPPED))
    .map((one) => ({ ...one, schema: withoutDroppedFields(one.schema) }));
  return {
    ...schema,
    ...(fields && { fields }),
    ...(items && { items: withoutDroppedFields(items) }),
    ...(values && { values: withoutDroppedFields(values) }),
  };
}
