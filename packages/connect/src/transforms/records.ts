/** Transforms that look at the whole record: its place and time, its headers, what goes from the value into the key. */
import { objectOf, ownValue } from "@vitrine/core";
import { javaPattern, javaPatternError } from "../java/pattern.ts";
import { parseJson } from "../data/json-value.ts";
import { schemaOf } from "../data/typed-value.ts";
import type { ConnectHeader, ConnectRecord } from "../plugin/record.ts";
import { type ConnectValue, type Schema, type SchemaAndValue, TIMESTAMP } from "../plugin/schema.ts";
import type { SettingDefs } from "../plugin/setting.ts";
import { defineTransform, type TransformPlugin } from "../plugin/transform.ts";
import { forKeyAndValue, PACKAGE } from "./key-and-value.ts";
import { derivedSchema, fieldSchema, membersOf, withFields } from "./members.ts";

const named = (name: string) =>
  ({ type: "transformation", name: `${PACKAGE}.${name}`, aliases: [name], version: "1.0" }) as const;

const INSERTED = "`name!` must have a value, `name?` may have none";

export const insertField = forKeyAndValue({
  name: "InsertField",
  doc: "Adds fields that say where a record is from, and one that is always the same.",
  config: {
    "topic.field": { type: "string", doc: `field for the topic; ${INSERTED}`, default: null },
    "partition.field": { type: "string", doc: "field for the partition", default: null },
    "offset.field": { type: "string", doc: "field for the offset; only on the way to a sink", default: null },
    "timestamp.field": { type: "string", doc: "field for the record's time", default: null },
    "static.field": { type: "string", doc: "field for `static.value`", default: null },
    "static.value": { type: "string", doc: "a text that is always the same", default: null },
  },
  create(config) {
    const sources: readonly [string | null, Schema, (record: ConnectRecord) => ConnectValue][] = [
      [config["topic.field"], { type: "string" }, (record) => record.topic],
      [config["partition.field"], { type: "int32", optional: true }, (record) => record.partition],
      [config["offset.field"], { type: "int64" }, (record) => record.original?.offset ?? null],
      [config["timestamp.field"], { type: "int64", name: TIMESTAMP, optional: true }, (record) => record.timestampMs],
      [config["static.field"], { type: "string" }, () => config["static.value"]],
    ];
    const inserted = sources.flatMap(([field, schema, valueOf]) => {
      if (field === null) return [];
      const mark = /[!?]$/.exec(field)?.[0];
      return [
        {
          field: mark === undefined ? field : field.slice(0, -1),
          schema: { ...schema, optional: mark !== "!" },
          valueOf,
        },
      ];
    });
    const schemaFor = derivedSchema((schema) =>
      withFields(schema, (fields) => [...fields, ...inserted.map(({ field, schema: of }) => ({ field, schema: of }))]),
    );
    return ({ schema, value }, record) => {
      if (value === null) return { schema: schemaFor(schema), value };
      const members = Object.entries(membersOf({ value }, "InsertField"));
      const more = inserted.map(({ field, valueOf }): [string, ConnectValue] => [field, valueOf(record)]);
      return { schema: schemaFor(schema), value: objectOf([...members, ...more]) };
    };
  },
});

export const valueToKey = defineTransform({
  ...named("ValueToKey"),
  doc: "Makes the key of fields of the value.",
  config: { fields: { type: "list", doc: "the fields, in their order" } },
  create({ fields }) {
    const schemaFor = derivedSchema((schema) =>
      withFields(schema, () =>
        fields.map((field) => ({ field, schema: fieldSchema(schema, field) ?? { type: "string", optional: true } })),
      ),
    );
    return (record) => {
      const members = membersOf(record.value, "ValueToKey");
      const value = objectOf(fields.map((field) => [field, ownValue(members, field) ?? null]));
      return { ...record, key: { schema: schemaFor(record.value.schema), value } };
    };
  },
});

export const filter = defineTransform({
  ...named("Filter"),
  doc: "Leaves records out: those for which its predicate holds.",
  config: {},
  create: () => () => null,
});

export const dropHeaders = defineTransform({
  ...named("DropHeaders"),
  doc: "Takes headers off.",
  config: { headers: { type: "list", doc: "their names" } },
  create({ headers }) {
    const out = new Set(headers);
    return (record) => ({ ...record, headers: record.headers.filter(({ key }) => !out.has(key)) });
  },
});

export const insertHeader = defineTransform({
  ...named("InsertHeader"),
  doc: "Adds a header that is always the same.",
  config: {
    header: { type: "string", doc: "its name" },
    "value.literal": { type: "string", doc: "its value; JSON where it is some" },
  },
  create({ header: key, "value.literal": text }) {
    const value = literal(text);
    const header: ConnectHeader = { key, schema: schemaOf(value), value };
    return (record) => ({ ...record, headers: [...record.headers, header] });
  },
});

function literal(text: string): ConnectValue {
  try {
    return parseJson(text);
  } catch {
    return text;
  }
}

const HEADER_FROM = {
  fields: { type: "list", doc: "the fields" },
  headers: { type: "list", doc: "names of the headers, one for each field" },
  operation: { type: "string", doc: "whether the fields stay", oneOf: ["move", "copy"] },
} as const satisfies SettingDefs;

export const headerFrom = (["key", "value"] as const).map((of): TransformPlugin => {
  const made = defineTransform({
    ...named(`HeaderFrom$${of === "key" ? "Key" : "Value"}`),
    doc: `Makes headers of fields of the ${of}.`,
    config: HEADER_FROM,
    create({ fields, headers, operation }) {
      if (fields.length !== headers.length)
        throw new Error(`HeaderFrom has ${fields.length} fields and ${headers.length} headers; each field needs one`);
      const moved = new Set(operation === "move" ? fields : []);
      const schemaFor = derivedSchema((schema) =>
        withFields(schema, (all) => all.filter(({ field }) => !moved.has(field))),
      );
      return (record) => {
        const part: SchemaAndValue = record[of];
        const members = membersOf(part, "HeaderFrom");
        const more = fields.map((field, at): ConnectHeader => ({
          key: headers[at]!,
          schema: fieldSchema(part.schema, field),
          value: ownValue(members, field) ?? null,
        }));
        const rest = objectOf(Object.entries(members).filter(([name]) => !moved.has(name)));
        const changed = moved.size === 0 ? part : { schema: schemaFor(part.schema), value: rest };
        return { ...record, [of]: changed, headers: [...record.headers, ...more] };
      };
    },
  });
  return made;
});

export const regexRouter = defineTransform({
  ...named("RegexRouter"),
  doc: "Sends records to a topic with another name, where the whole name fits a pattern.",
  config: {
    regex: { type: "string", doc: "the pattern", check: javaPatternError },
    replacement: { type: "string", doc: "the new name; `$1` is what the first group found" },
  },
  create({ regex, replacement }) {
    const pattern = javaPattern(regex);
    return (record) =>
      pattern.matches(record.topic) ? { ...record, topic: pattern.replaceFirst(record.topic, replacement) } : record;
  },
});
