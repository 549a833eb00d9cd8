/** Transforms that extract, wrap, select and rename fields. */
import { type Entry, fromEntries } from "../values/exact-digits.ts";
import { schemaOf } from "../values/typed-value.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import { forKeyAndValue } from "./key-and-value.ts";
import {
  dataOf,
  derivedSchema,
  entryOf,
  fieldEntries,
  fieldOf,
  fromDistinctEntries,
  NULL_SETTING,
  withFields,
} from "./members.ts";

export const extractField = forKeyAndValue({
  name: "ExtractField",
  doc: "Replaces a struct or an object with one of its fields.",
  config: {
    field: { type: "string", doc: "The field to extract." },
    "field.syntax.version": {
      type: "string",
      doc: "With V2, a.b is the field b of a, and backticks enclose a name that contains dots.",
      default: "V1",
      oneOf: ["V1", "V2"],
    },
    ...NULL_SETTING,
  },
  create({ field, "field.syntax.version": syntax, "replace.null.with.default": replacesNull }) {
    const path = syntax === "V2" ? parsePath(field) : [field];
    return (data) =>
      path.reduce((part, name, at) => fieldOf(part, name, "ExtractField", replacesNull || at < path.length - 1), data);
  },
});

/** A backtick closes a name only before a dot or at the end, and not after a backslash. */
function parsePath(path: string): string[] {
  const steps: string[] = [];
  const step = /(?:`(.*?)(?<!\\)`|(?!`)([^.]*))(\.|$)/sy;
  for (;;) {
    const match = step.exec(path);
    if (match === null) throw new Error(`the field path ${path} has a backtick that is not closed`);
    steps.push(match[1]?.replaceAll("\\`.", "`.") ?? match[2]!);
    if (match[3] === "") return steps;
  }
}

export const hoistField = forKeyAndValue({
  name: "HoistField",
  doc: "Wraps the data in a struct with one field.",
  config: { field: { type: "string", doc: "The name of that field." } },
  create({ field }) {
    const schemaFor = derivedSchema((schema) => ({ type: "struct", fields: [{ field, schema }] }));
    return (data) => ({ schema: schemaFor(data.schema), value: fromEntries([entryOf(field, data)]) });
  },
});

export const replaceField = forKeyAndValue({
  name: "ReplaceField",
  doc: "Drops, selects or renames fields.",
  config: {
    exclude: { type: "list", doc: "The fields to drop.", default: [] },
    include: { type: "list", doc: "The fields to keep; all if empty.", default: [] },
    renames: {
      type: "list",
      doc: "New names, as `old:new`.",
      default: [],
      check: (text) =>
        text === "" || text.split(",").every((item) => /^[^:]+:[^:]+$/.test(item)) ? null : "each item must be old:new",
    },
    blacklist: { type: "list", doc: "The name of exclude before Kafka 4.", default: [], hidden: true },
    whitelist: { type: "list", doc: "The name of include before Kafka 4.", default: [], hidden: true },
    ...NULL_SETTING,
  },
  create({ exclude, include, renames, blacklist, whitelist, "replace.null.with.default": replacesNull }) {
    const names = new Map(renames.map((item) => item.split(":").map((name) => name.trim()) as [string, string]));
    const [excluded, included] = [new Set([...exclude, ...blacklist]), new Set([...include, ...whitelist])];
    const rename = (name: string) =>
      excluded.has(name) || (included.size > 0 && !included.has(name)) ? null : (names.get(name) ?? name);
    return fieldRenamer("ReplaceField", rename, replacesNull);
  },
});

/** `rename` returns null for a field to drop. */
export function fieldRenamer(
  transform: string,
  rename: (name: string) => string | null,
  replacesNull: boolean,
): (data: SchemaAndValue) => SchemaAndValue {
  const schemaFor = derivedSchema((schema) =>
    withFields(schema, transform, (fields) =>
      fields.flatMap(({ field: name, schema: of }) => {
        const field = rename(name);
        return field === null ? [] : [{ field, schema: of }];
      }),
    ),
  );
  return (data) => {
    if (data.value === null) return data;
    const entries: Entry[] = [];
    for (const [name, value, digits] of fieldEntries(data, transform, replacesNull)) {
      const field = rename(name);
      if (field !== null) entries.push([field, value, digits]);
    }
    return { schema: schemaFor(data.schema), value: fromDistinctEntries(entries, transform) };
  };
}

export const setSchemaMetadata = forKeyAndValue({
  name: "SetSchemaMetadata",
  doc: "Sets the schema's name and version.",
  config: {
    "schema.name": { type: "string", doc: "The name.", default: null },
    "schema.version": { type: "int", doc: "The version.", default: null },
    ...NULL_SETTING,
  },
  create({ "schema.name": name, "schema.version": version, "replace.null.with.default": replacesNull }) {
    const schemaFor = derivedSchema((schema) => ({
      ...schema,
      ...(name !== null && { name }),
      ...(version !== null && { version }),
    }));
    return (data) => {
      if (data.value === null && !data.schema) return data;
      const schema = schemaFor(data.schema ?? schemaOf(data.value));
      if (data.value === null || data.schema?.type !== "struct") return dataOf(schema, entryOf("", data));
      return { schema, value: fromEntries(fieldEntries(data, "SetSchemaMetadata", replacesNull)) };
    };
  },
});
