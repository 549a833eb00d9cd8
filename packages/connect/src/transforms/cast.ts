import { ownValue } from "@vitrine/core";
import { isMembers } from "../values/json-value.ts";
import { DATE, DECIMAL, type Schema, type SchemaType, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { castValue } from "./cast-value.ts";
import { forKeyAndValue } from "./key-and-value.ts";
import { changeFields, derivedSchema, NULL_SETTING, optionalIf, withFields } from "./members.ts";

const TARGETS = ["int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string"];
const LOGICAL_NAMES: ReadonlySet<string | undefined> = new Set([DATE, DECIMAL, TIME, TIMESTAMP]);

export const cast = forKeyAndValue({
  name: "Cast",
  doc: "Converts fields, or the whole value, to another type.",
  config: {
    spec: {
      type: "list",
      doc: "Fields with their types, such as `price:float64,id:string`, or one type for the whole value.",
      check(text) {
        const items = text.split(",");
        const invalid = items.find((item) => !TARGETS.includes(typeOf(item)));
        if (invalid !== undefined) return `${invalid} does not end in one of the types ${TARGETS.join(", ")}`;
        const isMixed = items.length > 1 && items.some((item) => !item.includes(":"));
        return isMixed ? "a type for the whole value cannot be combined with other casts" : null;
      },
    },
    ...NULL_SETTING,
  },
  relabeller({ spec }) {
    const types = typesOf(spec);
    // The decimal 1250 as a string would be decoded as base64. A string that is base64 already keeps its label.
    return (field, label, { value }) => {
      const given = field !== "" && isMembers(value) ? ownValue(value, field) : value;
      return label.includes("Decimal") && typeof given !== "string" ? (types.get(field) ?? null) : null;
    };
  },
  create({ spec, "replace.null.with.default": replacesNull }) {
    const types = typesOf(spec);
    const names = new Set(types.keys());
    const valueType = types.get("");
    const schemaFor = derivedSchema((schema) => {
      if (valueType !== undefined) return { ...metadataOf(schema), ...retyped(schema, valueType) };
      const struct = withFields(schema, "Cast", (fields) =>
        fields.map(({ field, schema: of }) => ({
          field,
          schema: names.has(field) ? retyped(of, types.get(field)!) : of,
        })),
      );
      return optionalIf(schema.optional, struct);
    });
    return (data) => {
      if (data.value === null) return data;
      const value =
        valueType === undefined
          ? changeFields(data, names, "Cast", replacesNull, (field, name) =>
              castValue(field, types.get(name)!, `Cast of ${name}`),
            )
          : castValue(data, valueType, "Cast");
      return { schema: schemaFor(data.schema), value };
    };
  },
});

/** By field. The whole value has the empty name. */
function typesOf(spec: readonly string[]): Map<string, SchemaType> {
  return new Map(spec.map((item) => [item.slice(0, Math.max(0, item.lastIndexOf(":"))).trim(), typeOf(item)]));
}

function typeOf(item: string): SchemaType {
  return item
    .slice(item.lastIndexOf(":") + 1)
    .trim()
    .toLowerCase() as SchemaType;
}

function retyped(schema: Schema, type: SchemaType): Schema {
  const value = castValue({ schema, value: schema.default ?? null }, type, "Cast of a default value");
  return optionalIf(schema.optional, value === null ? { type } : { type, default: value });
}

/** The result of a cast is no longer a decimal or a date. */
function metadataOf({ name, version, doc, parameters }: Schema): Partial<Schema> {
  if (LOGICAL_NAMES.has(name)) return {};
  return {
    ...(name !== undefined && { name }),
    ...(version !== undefined && { version }),
    ...(doc !== undefined && { doc }),
    ...(parameters !== undefined && { parameters }),
  };
}
