import type { Entry } from "../values/exact-digits.ts";
import { isMembers } from "../values/json-value.ts";
import type { ConnectValue, Schema, SchemaAndValue, SchemaField } from "../plugin/schema.ts";
import { forKeyAndValue } from "./key-and-value.ts";
import { derivedSchema, fieldEntries, fieldOf, fromDistinctEntries, optionalIf, withFields } from "./members.ts";

export const flatten = forKeyAndValue({
  name: "Flatten",
  doc: 'Moves nested fields to the top level: `{"a":{"b":1}}` becomes `{"a.b":1}`.',
  config: { delimiter: { type: "string", doc: "The text between the parts of a name.", default: "." } },
  create({ delimiter }) {
    const joined = (prefix: string, name: string) => (prefix === "" ? name : prefix + delimiter + name);

    const flatFields = (
      schema: Schema,
      prefix: string,
      isOptional: boolean,
      parentDefault: ConnectValue,
    ): SchemaField[] =>
      (schema.fields ?? []).flatMap(({ field, schema: of }) => {
        const optional = isOptional || of.optional === true;
        const value = of.default ?? fieldOf({ schema, value: parentDefault }, field, "Flatten", true).value;
        if (of.type === "struct") return flatFields(of, joined(prefix, field), optional, value);
        return [
          {
            field: joined(prefix, field),
            schema: optionalIf(optional, value === null ? of : { ...of, default: value }),
          },
        ];
      });

    const flatEntries = ({ schema, value }: SchemaAndValue, prefix: string): Entry[] => {
      const fields = schema?.type === "struct" ? (schema.fields ?? []) : null;
      const entries =
        value === null
          ? fields!.map(({ field }): Entry => [field, null])
          : fieldEntries({ schema: schema ?? null, value }, "Flatten", true);
      return entries.flatMap(([name, member, digits], at): Entry[] => {
        const of = fields?.[at]!.schema ?? null;
        const isNested = schema ? of?.type === "struct" : isMembers(member);
        return isNested
          ? flatEntries({ schema: of, value: member }, joined(prefix, name))
          : [[joined(prefix, name), member, digits]];
      });
    };

    const schemaFor = derivedSchema((schema) =>
      withFields(schema, "Flatten", () => flatFields(schema, "", schema.optional === true, schema.default ?? null)),
    );
    return (data) =>
      data.value === null
        ? data
        : { schema: schemaFor(data.schema), value: fromDistinctEntries(flatEntries(data, ""), "Flatten") };
  },
});
