/** Transforms that use the whole record: its topic, offset, timestamp, key and headers. */
import { LruMap } from "@vitrine/core";
import { inferValue } from "../converters/simple-header.ts";
import { type Entry, fromEntries } from "../values/exact-digits.ts";
import { javaPattern, javaPatternError } from "../java/pattern.ts";
import type { ConnectHeader, ConnectRecord } from "../plugin/record.ts";
import { type ConnectValue, type Schema, TIMESTAMP } from "../plugin/schema.ts";
import { defineTransform, type TransformPlugin } from "../plugin/transform.ts";
import { fieldRenamer } from "./fields.ts";
import { forKeyAndValue, PACKAGE } from "./key-and-value.ts";
import {
  derivedSchema,
  entryOf,
  fieldEntries,
  fieldOf,
  fieldSchema,
  headerOf,
  membersOf,
  NULL_SETTING,
  optionalIf,
  withFields,
} from "./members.ts";

const named = (name: string) =>
  ({ type: "transformation", name: `${PACKAGE}.${name}`, aliases: [name], version: "1.0" }) as const;

export const insertField = forKeyAndValue({
  name: "InsertField",
  doc: "Adds fields with the record's metadata, or with a fixed value.",
  config: {
    "topic.field": {
      type: "string",
      doc: "The field for the topic. In all of these, `name!` is required and `name` or `name?` is optional.",
      default: null,
    },
    "partition.field": { type: "string", doc: "The field for the partition.", default: null },
    "offset.field": { type: "string", doc: "The field for the offset; sink connectors only.", default: null },
    "timestamp.field": { type: "string", doc: "The field for the record's timestamp.", default: null },
    "static.field": { type: "string", doc: "The field for `static.value`.", default: null },
    "static.value": { type: "string", doc: "A fixed string.", default: null },
    ...NULL_SETTING,
  },
  create(config) {
    const sources: readonly [string | null, Schema, (record: ConnectRecord) => ConnectValue][] = [
      [config["topic.field"], { type: "string" }, (record) => record.topic],
      [config["partition.field"], { type: "int32" }, (record) => record.partition],
      [config["offset.field"], { type: "int64" }, offsetOf],
      [config["timestamp.field"], { type: "int64", name: TIMESTAMP, version: 1 }, (record) => record.timestampMs],
      [config["static.field"], { type: "string" }, () => config["static.value"]],
    ];
    const inserted = sources.flatMap(([name, schema, valueOf]) =>
      name === null
        ? []
        : [{ field: name.replace(/[!?]$/, ""), schema: optionalIf(!name.endsWith("!"), schema), valueOf }],
    );
    const schemaFor = derivedSchema((schema) =>
      withFields(schema, "InsertField", (fields) => [
        ...fields,
        ...inserted.map(({ field, schema: of }) => ({ field, schema: of })),
      ]),
    );
    return (data, record) => {
      if (data.value === null) return data;
      const entries = fieldEntries(data, "InsertField", config["replace.null.with.default"]);
      const added = inserted.map(({ field, valueOf }): Entry => [field, valueOf(record)]);
      const present = data.schema ? added : added.filter(([, value]) => value !== null);
      return { schema: schemaFor(data.schema), value: fromEntries([...entries, ...present]) };
    };
  },
});

function offsetOf({ original }: ConnectRecord): number {
  if (original !== undefined) return original.offset;
  throw new Error("InsertField: a source record has no offset yet; use offset.field only in a sink connector");
}

export const valueToKey = defineTransform({
  ...named("ValueToKey"),
  doc: "Replaces the key with fields of the value.",
  config: { fields: { type: "list", doc: "The fields, in order." }, ...NULL_SETTING },
  create({ fields, "replace.null.with.default": replacesNull }) {
    const schemaFor = derivedSchema((schema) =>
      withFields({ type: "struct" }, "ValueToKey", () =>
        fields.map((field) => ({ field, schema: optionalIf(schema.type === "map", fieldSchema(schema, field)!) })),
      ),
    );
    return (record) => {
      membersOf(record.value, "ValueToKey");
      const entries = fields.map((field) => entryOf(field, fieldOf(record.value, field, "ValueToKey", replacesNull)));
      return { ...record, key: { schema: schemaFor(record.value.schema), value: fromEntries(entries) } };
    };
  },
});

export const filter = defineTransform({
  ...named("Filter"),
  doc: "Drops the records that match its predicate.",
  config: {},
  create: () => () => null,
});

export const dropHeaders = defineTransform({
  ...named("DropHeaders"),
  doc: "Removes headers.",
  config: { headers: { type: "list", doc: "The header names." } },
  create({ headers }) {
    const dropped = new Set(headers);
    return (record) => ({ ...record, headers: record.headers.filter(({ key }) => !dropped.has(key)) });
  },
});

export const insertHeader = defineTransform({
  ...named("InsertHeader"),
  doc: "Adds a header with a fixed value.",
  config: {
    header: { type: "string", doc: "The header name." },
    "value.literal": { type: "string", doc: "The value. Numbers, booleans and JSON are parsed." },
  },
  create({ header: key, "value.literal": text }) {
    const header: ConnectHeader = { key, ...inferValue(text) };
    return (record) => ({ ...record, headers: [...record.headers, header] });
  },
});

export const headerFrom = (["key", "value"] as const).map((of): TransformPlugin => {
  const plugin = defineTransform({
    ...named(`HeaderFrom$${of === "key" ? "Key" : "Value"}`),
    doc: `Copies or moves fields of the ${of} to headers.`,
    config: {
      fields: { type: "list", doc: "The fields.", keepsDuplicates: true },
      headers: { type: "list", doc: "The header names, one for each field.", keepsDuplicates: true },
      operation: { type: "string", doc: "Whether the fields are removed or kept.", oneOf: ["move", "copy"] },
      ...NULL_SETTING,
    },
    create({ fields, headers, operation, "replace.null.with.default": replacesNull }) {
      if (fields.length !== headers.length)
        throw new Error(`HeaderFrom has ${fields.length} fields and ${headers.length} headers; each field needs one`);
      const withoutFields = fieldRenamer("HeaderFrom", (name) => (fields.includes(name) ? null : name), replacesNull);
      return (record) => {
        const data = record[of];
        membersOf(data, "HeaderFrom");
        const added = fields.map((field, at) =>
          headerOf(headers[at]!, fieldOf(data, field, "HeaderFrom", replacesNull)),
        );
        return {
          ...record,
          [of]: operation === "move" ? withoutFields(data) : data,
          headers: [...record.headers, ...added],
        };
      };
    },
  });
  return plugin;
});

export const regexRouter = defineTransform({
  ...named("RegexRouter"),
  doc: "Renames the topic if its whole name matches a regular expression.",
  config: {
    regex: { type: "string", doc: "A Java regular expression.", check: javaPatternError },
    replacement: { type: "string", doc: "The new name; `$1` and `${name}` insert groups." },
  },
  create({ regex, replacement }) {
    const route = topicRouter(regex, replacement);
    return (record) => ({ ...record, topic: route(record.topic) });
  },
});

const CACHED_TOPICS_MAX = 1_000;

export function topicRouter(regex: string, replacement: string): (topic: string) => string {
  const { matches, replaceFirst } = javaPattern(regex);
  const routes = new LruMap<string, string>(CACHED_TOPICS_MAX);
  return (topic) => routes.get(topic) ?? routes.put(topic, matches(topic) ? replaceFirst(topic, replacement) : topic);
}
