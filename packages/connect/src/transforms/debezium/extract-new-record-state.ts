/** Debezium's "unwrap" transform: a change event becomes the row after the change. */
import { CHANGE_HEADER, LruMap, ownValue, TRUNCATE_HEADER } from "@vitrine/core";
import type { Entry } from "../../values/exact-digits.ts";
import { isMembers } from "../../values/json-value.ts";
import { kindOf } from "../../values/typed-value.ts";
import type { ConnectHeader, ConnectRecord } from "../../plugin/record.ts";
import type { ConnectValue, Schema, SchemaAndValue, SchemaField } from "../../plugin/schema.ts";
import { type ConfigOf, type SettingDefs, unsupportedSetting } from "../../plugin/setting.ts";
import { defineTransform } from "../../plugin/transform.ts";
import { fieldRenamer } from "../fields.ts";
import {
  derivedSchema,
  entryOf,
  fieldEntries,
  fieldOf,
  fieldSchema,
  fromDistinctEntries,
  headerOf,
  required,
  withFields,
} from "../members.ts";
import { hasField, isEnvelope } from "./envelope.ts";

const NAME = "ExtractNewRecordState";
const STRING: Schema = { type: "string" };
const NOTHING: SchemaAndValue = { schema: null, value: null };
const DELETED: SchemaField = { field: "__deleted", schema: { type: "string", optional: true } };

const checkReferences = (text: string) =>
  text === "" || text.split(",").every((item) => /^[^.:]+(?:\.[^.:]+)?(?::[^:]+)?$/.test(item))
    ? null
    : "each item must be field, struct.field or field:newName";

const SETTINGS = {
  "delete.tombstone.handling.mode": {
    type: "string",
    doc: "What becomes of delete events and their tombstones. The default is tombstone.",
    default: null,
    oneOf: ["drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"],
  },
  "delete.handling.mode": {
    type: "string",
    doc: "The older setting for delete events; drop if only drop.tombstones is set.",
    default: null,
    oneOf: ["drop", "rewrite", "none"],
  },
  "drop.tombstones": {
    type: "boolean",
    doc: "The older setting for tombstones; true if only delete.handling.mode is set.",
    default: null,
  },
  "drop.truncates": {
    type: "boolean",
    doc: "Drops truncate events and adds no header for sinks, as Debezium does. Copies then keep truncated rows.",
    default: false,
    earlierDefault: true,
  },
  "add.fields": {
    type: "list",
    doc: "Event metadata to add to the row, such as `op,table,source.ts_ms:committed`.",
    default: [],
    check: checkReferences,
  },
  "add.fields.prefix": { type: "string", doc: "The prefix of added fields.", default: "__" },
  "add.headers": { type: "list", doc: "Event metadata to add as headers.", default: [], check: checkReferences },
  "add.headers.prefix": { type: "string", doc: "The prefix of added headers.", default: "__" },
  "route.by.field": { type: "string", doc: "A column whose value becomes the topic.", default: "" },
  "drop.fields.header.name": { type: "string", doc: "A header that lists the fields to drop.", default: "" },
  "drop.fields.from.key": {
    type: "boolean",
    doc: "Whether those fields are dropped from the key too.",
    default: false,
  },
  "drop.fields.keep.schema.compatible": {
    type: "boolean",
    doc: "Whether only optional fields are dropped.",
    default: true,
  },
  "replace.null.with.default": {
    type: "boolean",
    doc: "Whether a null column of a rewritten row becomes its default value.",
    default: false,
    earlierDefault: true,
  },
  "add.source.fields": unsupportedSetting("use add.fields"),
  "operation.header": unsupportedSetting("use add.headers=op", "false"),
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof SETTINGS>;

export const extractNewRecordState = defineTransform({
  type: "transformation",
  name: `io.debezium.transforms.${NAME}`,
  aliases: [NAME, "io.debezium.transforms.UnwrapFromEnvelope"],
  version: "1.0",
  doc: "Replaces a Debezium change event with the row after the change.",
  config: SETTINGS,
  create(config) {
    const { deletes, keepsTombstones } = deleteHandling(config);
    const headerReferences = config["add.headers"].map((text) => parseReference(text, config["add.headers.prefix"]));
    const tombstoneHeaders = headerReferences
      .filter(({ field }) => field === "op")
      .map(({ name }): ConnectHeader => ({ key: name, schema: STRING, value: "d" }));
    const buildRow = rowBuilder(config, deletes === "rewrite");
    const dropFields = fieldDropper(config);
    return (record) => {
      const event = record.value;
      if (event.value === null)
        return keepsTombstones ? { ...record, headers: [...record.headers, ...tombstoneHeaders] } : null;
      if (!isEnvelope(event)) return record;
      const change = config["drop.truncates"] ? null : changeOf(event);
      const headers = change === null ? record.headers : [...record.headers, changeHeader(change)];
      const added = () => resolve(headerReferences, event).map(([name, data]) => headerOf(name, data));
      if (change?.op === "t") return truncateRecord({ ...record, headers: [...headers, ...added()] }, change, config);
      const after = fieldOf(event, "after", NAME, true);
      const isDelete = after.value === null;
      const row = isDelete ? fieldOf(event, "before", NAME, true) : after;
      // A truncate event has neither row.
      if (row.value === null || (isDelete && deletes === "drop")) return null;
      let value: SchemaAndValue;
      if (!isDelete || deletes === "rewrite") value = buildRow(event, row, isDelete);
      else value = deletes === "tombstone" ? after : NOTHING;
      const topic = routedTopic(row, config["route.by.field"]) ?? record.topic;
      return dropFields({ ...record, topic, value, headers: [...headers, ...added()] });
    };
  },
});

/** Each part is empty if the event lacks it. */
interface Change {
  readonly op: string;
  readonly sentMs: string;
  readonly table: string;
}

function changeOf({ value: event }: SchemaAndValue): Change {
  const member = (of: ConnectValue, name: string) => (isMembers(of) ? (ownValue(of, name) ?? null) : null);
  const text = (of: ConnectValue, name: string) => {
    const value = member(of, name);
    return typeof value === "object" ? "" : String(value);
  };
  const source = member(event, "source");
  const table = [text(source, "schema"), text(source, "table")].filter(Boolean).join(".");
  return { op: text(event, "op"), sentMs: text(event, "ts_ms"), table };
}

function changeHeader({ op, sentMs, table }: Change): ConnectHeader {
  return { key: CHANGE_HEADER, schema: STRING, value: `${op}:${sentMs}:${table}` };
}

/** CN56a. Debezium's own truncate lacks the header. It is in only one partition, so it gets a header without an id. */
function truncateRecord(record: ConnectRecord, { table }: Change, config: Config): ConnectRecord {
  if (config["route.by.field"] !== "") {
    const message =
      `${NAME}: ${table} was truncated, but route.by.field has sent its rows to other topics; remove them from ` +
      "their copies, and set drop.truncates=true";
    throw Object.assign(new Error(message), { fatal: true });
  }
  const hasHeader = record.headers.some(({ key }) => key === TRUNCATE_HEADER);
  const header = { key: TRUNCATE_HEADER, schema: STRING, value: new URLSearchParams({ table }).toString() };
  return { ...record, key: NOTHING, value: NOTHING, headers: hasHeader ? record.headers : [...record.headers, header] };
}

/** The current setting takes precedence over the two older ones. */
function deleteHandling(config: Config) {
  const { "delete.tombstone.handling.mode": mode, "delete.handling.mode": older, "drop.tombstones": drops } = config;
  if (mode === "rewrite-with-tombstone") return { deletes: "rewrite", keepsTombstones: true } as const;
  if (mode !== null || (older === null && drops === null))
    return { deletes: mode ?? "tombstone", keepsTombstones: false } as const;
  return { deletes: older === "none" ? "tombstone" : (older ?? "drop"), keepsTombstones: drops === false } as const;
}

interface Reference {
  /** Null for a field of the envelope itself. */
  readonly struct: string | null;
  readonly field: string;
  /** The name in the output. */
  readonly name: string;
}

function parseReference(text: string, prefix: string): Reference {
  const [path = "", alias] = text.split(":").map((part) => part.trim());
  const [first = "", second] = path.split(".");
  const name = prefix + (alias ?? path.replace(".", "_"));
  if (second !== undefined) return { struct: first, field: second, name };
  if (["op", "ts_ms", "ts_us", "ts_ns"].includes(first)) return { struct: null, field: first, name };
  const isTransaction = ["id", "total_order", "data_collection_order"].includes(first);
  return { struct: isTransaction ? "transaction" : "source", field: first, name };
}

const asOptional = derivedSchema((schema) => ({ ...required(schema), optional: true }));

/** References to fields that the event does not define are skipped. */
function resolve(references: readonly Reference[], event: SchemaAndValue): [name: string, data: SchemaAndValue][] {
  return references.flatMap(({ struct, field, name }): [string, SchemaAndValue][] => {
    const parent = struct !== null && hasField(event, struct) ? fieldOf(event, struct, NAME, false) : event;
    // Without a schema, a null struct does not show which fields it would have.
    const holder = hasField(parent, field) || (!parent.schema && parent.value === null) ? parent : event;
    if (holder === event && !hasField(event, field)) return [];
    const data = fieldOf(holder, field, NAME, false);
    return [[name, Object.assign(data, { schema: asOptional(data.schema) })]];
  });
}

function rowBuilder(config: Config, rewrites: boolean) {
  const references = config["add.fields"].map((text) => parseReference(text, config["add.fields.prefix"]));
  const replacesNull = rewrites && config["replace.null.with.default"];
  const schemas = new WeakMap<Schema, Schema>();
  return (event: SchemaAndValue, row: SchemaAndValue, isDelete: boolean): SchemaAndValue => {
    const added = resolve(references, event);
    const entries: Entry[] = fieldEntries(row, NAME, replacesNull);
    if (rewrites) entries.push([DELETED.field, String(isDelete)]);
    for (const [name, data] of added) entries.push(entryOf(name, data));
    const value = fromDistinctEntries(entries, NAME);
    if (!event.schema || !row.schema) return { schema: null, value };
    let schema = schemas.get(event.schema);
    if (schema === undefined) {
      const more = added.map(([field, data]) => ({ field, schema: data.schema! }));
      schema = withFields(row.schema, NAME, (fields) => [...fields, ...(rewrites ? [DELETED] : []), ...more]);
      schemas.set(event.schema, schema);
    }
    return { schema, value };
  };
}

function routedTopic(row: SchemaAndValue, field: string): string | null {
  if (field === "") return null;
  if (!hasField(row, field)) throw new Error(`${NAME}: route.by.field names ${field}, which the row does not have`);
  const { value } = fieldOf(row, field, NAME, false);
  if (value !== null && typeof value !== "string")
    throw new Error(`${NAME}: route.by.field needs a string, but ${field} is ${kindOf(value)}`);
  return value === null || value.trim() === "" ? null : value;
}

const CACHED_FIELD_LISTS_MAX = 1_000;

function fieldDropper(config: Config): (record: ConnectRecord) => ConnectRecord {
  const header = config["drop.fields.header.name"];
  if (header === "") return (record) => record;
  const droppers = new LruMap<string, (data: SchemaAndValue) => SchemaAndValue>(CACHED_FIELD_LISTS_MAX);
  const without = (data: SchemaAndValue, listed: readonly string[]) => {
    const onlyOptional = config["drop.fields.keep.schema.compatible"] && Boolean(data.schema);
    const names = onlyOptional ? listed.filter((name) => fieldSchema(data.schema, name)?.optional) : listed;
    if (names.length === 0) return data;
    const key = JSON.stringify(names);
    if (!droppers.has(key)) {
      const rename = (name: string) => (names.includes(name) ? null : name);
      droppers.set(key, fieldRenamer(NAME, rename, config["replace.null.with.default"]));
    }
    return droppers.get(key)!(data);
  };
  return (record) => {
    const listed = record.headers.find(({ key }) => key === header)?.value ?? null;
    if (listed === null) return record;
    if (!Array.isArray(listed) || !listed.every((name) => typeof name === "string"))
      throw new Error(`${NAME}: the header ${header} must be an array of field names, but is ${kindOf(listed)}`);
    const key = config["drop.fields.from.key"] ? without(record.key, listed) : record.key;
    return { ...record, key, value: without(record.value, listed) };
  };
}
