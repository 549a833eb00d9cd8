/** Debezium's outbox transform: a row inserted into an outbox table becomes a message in the topic that it names. */
import { LruMap } from "@vitrine/core";
import { jsonOf } from "../../values/json-value.ts";
import { kindOf } from "../../values/typed-value.ts";
import { javaPatternError } from "../../java/pattern.ts";
import { type Schema, type SchemaAndValue, TIMESTAMP } from "../../plugin/schema.ts";
import { type ConfigOf, type SettingDefs, unsupportedSetting } from "../../plugin/setting.ts";
import { defineTransform } from "../../plugin/transform.ts";
import { entryOf, fieldOf, fromDistinctEntries, headerOf } from "../members.ts";
import { topicRouter } from "../records.ts";
import { parseStandardTimeMs } from "../times.ts";
import { hasField, isEnvelope } from "./envelope.ts";
import { expandJson } from "./expand-json.ts";

const NAME = "EventRouter";

const SETTINGS = {
  "table.field.event.id": { type: "string", doc: "The column for the header `id`.", default: "id" },
  "table.field.event.key": { type: "string", doc: "The column for the message key.", default: "aggregateid" },
  "table.field.event.payload": { type: "string", doc: "The column for the message value.", default: "payload" },
  "table.field.event.timestamp": {
    type: "string",
    doc: "The column for the message timestamp; by default the time of the change event is used.",
    default: null,
  },
  "table.field.event.schema.version": {
    type: "string",
    doc: "The column for the version of the value's schema, if a column is placed in the envelope.",
    default: null,
  },
  "table.field.event.type": { type: "string", doc: "Has no effect, as in Debezium.", default: null, hidden: true },
  "table.fields.additional.placement": {
    type: "list",
    doc: "More columns, as `column:header`, `column:envelope` or `column:partition`, optionally with `:newName`.",
    default: [],
    check: (text) =>
      text === "" ||
      text.split(",").every((item) => /^[^:]+:\s*(?:header|envelope|partition)\s*(?::[^:]+)?$/i.test(item))
        ? null
        : "each item must be column:header, column:envelope or column:partition, optionally followed by :newName",
  },
  "table.field.additional.missing": {
    type: "string",
    doc: "What happens if the table lacks an additional column.",
    default: "error",
    oneOf: ["error", "ignore"],
  },
  "table.fields.additional.error.on.missing": {
    type: "boolean",
    doc: "The older name of table.field.additional.missing.",
    default: true,
    hidden: true,
  },
  "table.expand.json.payload": { type: "boolean", doc: "Whether a JSON string payload is parsed.", default: false },
  "table.json.payload.null.behavior": {
    type: "string",
    doc: "Whether null members of a parsed payload are dropped, or kept as optional bytes.",
    default: "ignore",
    oneOf: ["ignore", "optional_bytes"],
  },
  "table.op.invalid.behavior": {
    type: "string",
    doc: "For an update of an outbox row: warn and error skip it, and fatal rejects it.",
    default: "warn",
    oneOf: ["warn", "error", "fatal"],
  },
  "route.by.field": { type: "string", doc: "The column that selects the topic.", default: "aggregatetype" },
  "route.topic.regex": {
    type: "string",
    doc: "A Java regular expression for that column's value.",
    default: "(?<routedByValue>.*)",
    check: javaPatternError,
  },
  "route.topic.replacement": { type: "string", doc: "The topic name.", default: "outbox.event.${routedByValue}" },
  "route.tombstone.on.empty.payload": {
    type: "boolean",
    doc: "Whether a null or empty payload becomes a tombstone.",
    default: false,
  },
  "table.field.event.payload.id": unsupportedSetting("use table.field.event.key"),
  "debezium.op.invalid.behavior": unsupportedSetting("use table.op.invalid.behavior"),
  "field.name.adjustment.mode": unsupportedSetting("rename the payload's fields with ReplaceField", "none"),
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof SETTINGS>;

export const eventRouter = defineTransform({
  type: "transformation",
  name: `io.debezium.transforms.outbox.${NAME}`,
  aliases: [NAME],
  version: "1.0",
  doc: "Turns rows inserted into an outbox table into messages.",
  config: SETTINGS,
  create(config) {
    const route = topicRouter(config["route.topic.regex"], config["route.topic.replacement"]);
    const placements = config["table.fields.additional.placement"].map((item) => {
      const [name = "", target = "", alias = name] = item.split(":").map((part) => part.trim());
      return { name, target: target.toLowerCase(), alias };
    });
    const hasEnvelope = placements.some(({ target }) => target === "envelope");
    const ignoresMissing =
      config["table.field.additional.missing"] === "ignore" || !config["table.fields.additional.error.on.missing"];
    const shared = schemaCache();
    return (record) => {
      const event = record.value;
      if (event.value === null) return null;
      if (!isEnvelope(event)) return record;
      const operation = fieldOf(event, "op", NAME, true).value;
      if (operation === "u" && config["table.op.invalid.behavior"] === "fatal")
        throw new Error(
          `${NAME}: the outbox row ${jsonOf(record.key.value).slice(0, 200)} was updated; only insert rows`,
        );
      if (operation === "u" || operation === "d" || operation === "t") return null;
      const row = fieldOf(event, "after", NAME, true);
      const routedBy = column(row, config["route.by.field"], false).value;
      if (typeof routedBy !== "string")
        throw new Error(
          `${NAME}: route.by.field needs a string, but ${config["route.by.field"]} is ${kindOf(routedBy)}`,
        );
      const placed = (wanted: string) =>
        placements
          .filter(({ name, target }) => target === wanted && (!ignoresMissing || hasField(row, name)))
          .map(({ name, alias }): Named => [alias, column(row, name)]);
      const headers: Named[] = [["id", column(row, config["table.field.event.id"])], ...placed("header")];
      let value = payloadOf(row, config);
      const isEmpty = value.value === null || (typeof value.value === "string" && value.value.trim() === "");
      if (isEmpty && config["route.tombstone.on.empty.payload"]) value = { schema: null, value: null };
      else if (hasEnvelope) value = envelope([["payload", value], ...placed("envelope")], row, routedBy, config);
      return {
        ...record,
        topic: route(routedBy),
        partition: integer(placed("partition").at(-1)?.[1], "the partition column"),
        key: column(row, config["table.field.event.key"]),
        value:
          value.schema && (hasEnvelope || config["table.expand.json.payload"])
            ? { ...value, schema: shared(value.schema) }
            : value,
        headers: [...record.headers, ...headers.map(([name, data]) => headerOf(name, data))],
        timestampMs: timestampMs(event, row, config["table.field.event.timestamp"]),
      };
    };
  },
});

type Named = readonly [name: string, data: SchemaAndValue];

function column(row: SchemaAndValue, name: string, replacesNull = true): SchemaAndValue {
  if (hasField(row, name)) return fieldOf(row, name, NAME, replacesNull);
  throw new Error(
    `${NAME}: the row has no column ${name}; check the table.field settings, and use a predicate to skip other tables`,
  );
}

function integer(data: SchemaAndValue | undefined, subject: string): number | null {
  const value = data?.value ?? null;
  if (value === null || (typeof value === "number" && Number.isInteger(value))) return value;
  throw new Error(`${NAME}: ${subject} must be an integer, but is ${kindOf(value)}`);
}

function payloadOf(row: SchemaAndValue, config: Config): SchemaAndValue {
  const name = config["table.field.event.payload"];
  const payload = column(row, name);
  if (!config["table.expand.json.payload"] || typeof payload.value !== "string") return payload;
  const keepsNulls = config["table.json.payload.null.behavior"] === "optional_bytes";
  return expandJson(payload.value, name, keepsNulls, Boolean(row.schema)) ?? payload;
}

function envelope(members: readonly Named[], row: SchemaAndValue, routedBy: string, config: Config): SchemaAndValue {
  const value = fromDistinctEntries(
    members.map(([name, data]) => entryOf(name, data)),
    NAME,
  );
  if (!row.schema) return { schema: null, value };
  const versionColumn = config["table.field.event.schema.version"];
  const version = versionColumn === null ? null : integer(column(row, versionColumn), "the schema version column");
  // shop.public.outbox.Value becomes shop.public.outbox.Order.Value.
  const name = row.schema.name?.split(".").toSpliced(-1, 0, routedBy).join(".") ?? routedBy;
  const fields = members.map(([field, data]) => ({ field, schema: data.schema! }));
  return { schema: { type: "struct", name, ...(version !== null && { version }), fields }, value };
}

const UNITS_PER_MS = new Map([
  [TIMESTAMP, 1n],
  ["io.debezium.time.Timestamp", 1n],
  ["io.debezium.time.MicroTimestamp", 1_000n],
  ["io.debezium.time.NanoTimestamp", 1_000_000n],
]);

function timestampMs(event: SchemaAndValue, row: SchemaAndValue, name: string | null): number | null {
  const { schema, value } = name === null ? { schema: null, value: null } : column(row, name);
  if (value === null) return hasField(event, "ts_ms") ? integer(fieldOf(event, "ts_ms", NAME, true), "ts_ms") : null;
  if (typeof value === "string") return parseStandardTimeMs(value);
  const unitsPerMs = UNITS_PER_MS.get(schema?.name ?? "");
  if (unitsPerMs !== undefined && (typeof value === "number" || typeof value === "bigint"))
    return Number(BigInt(value) / unitsPerMs);
  throw new Error(
    `${NAME}: the unit of the column ${name} is unknown; table.field.event.timestamp needs a timestamp column`,
  );
}

const CACHED_SCHEMAS_MAX = 1_000;

/** Returns one object for equal schemas, because converters cache their work by a schema's identity. */
function schemaCache(): (schema: Schema) => Schema {
  const schemas = new LruMap<string, Schema>(CACHED_SCHEMAS_MAX);
  return (schema) => {
    const text = JSON.stringify(schema, (_name, member: unknown) =>
      typeof member === "bigint" ? String(member) : member,
    );
    return schemas.get(text) ?? schemas.put(text, schema);
  };
}
