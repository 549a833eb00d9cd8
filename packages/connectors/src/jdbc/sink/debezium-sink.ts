/** The same sink with the settings of Debezium's JDBC sink. */
import { DEFAULTS, defineSink, unsupportedSetting } from "@vitrine/connect/plugin";
import { parseConnectionUrl } from "../connection-url.ts";
import { CONNECTION_PASSWORD, CONNECTION_URL, CONNECTION_USER } from "../open-database.ts";
import { SHARED_SETTINGS, type SinkOptions, UTC_ONLY, keyModeErrors, tableFormatProblem } from "./sink-options.ts";
import { JdbcSinkTask, planTasks } from "./sink-task.ts";
import { placeholderTest } from "./unavailable.ts";

const NAMES = {
  keyMode: "primary.key.mode",
  keyFields: "primary.key.fields",
  createTables: "schema.evolution=basic",
  addColumns: "schema.evolution=basic",
  selectFields: "field.include.list",
  skipDeletes: "set delete.enabled=false",
};

const TABLE_NAMING = unsupportedSetting(
  "set collection.name.format, or rename topics with RegexRouter",
  "io.debezium.sink.naming.DefaultCollectionNamingStrategy",
  "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy",
);
const confluentSetting = (own: string, ...accepted: readonly string[]) =>
  unsupportedSetting(`this connector calls it ${own}`, ...accepted);

/** Entries are `field` or `topic:field`. */
function fieldFilter(included: readonly string[], excluded: readonly string[]) {
  const has = (list: readonly string[], topic: string, field: string) =>
    list.length > 0 && (list.includes(field) || list.includes(`${topic}:${field}`));
  return (topic: string, field: string) =>
    (included.length === 0 || has(included, topic, field)) && !has(excluded, topic, field);
}

export const debeziumJdbcSink = defineSink({
  name: "DebeziumJdbcSink",
  aliases: ["io.debezium.connector.jdbc.JdbcSinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Writes change events to SQLite or PostgreSQL tables, with the settings of Debezium's JDBC sink.",
  config: {
    ...CONNECTION_URL,
    "connection.username": CONNECTION_USER,
    "connection.password": CONNECTION_PASSWORD,
    "collection.name.format": {
      type: "string",
      doc: "The table name, with the placeholders ${topic} (dots become underscores), ${source.schema} and ${source.table}.",
      default: "${topic}",
      importance: "high",
      check: tableFormatProblem,
    },
    "table.name.format": {
      type: "string",
      doc: "The former name of collection.name.format.",
      default: null,
      hidden: true,
      check: tableFormatProblem,
    },
    "primary.key.mode": {
      type: "string",
      doc:
        "Where the primary key comes from: the record's key, value or headers, or its topic, partition and offset (kafka). " +
        "Unset: the record's key for upserts, otherwise none.",
      default: null,
      earlierDefault: "none",
      oneOf: ["none", "kafka", "record_key", "record_value", "record_header"],
      importance: "high",
    },
    "primary.key.fields": {
      type: "list",
      doc: "The primary key columns; by default all fields that primary.key.mode selects.",
      default: [],
    },
    ...SHARED_SETTINGS,
    "schema.evolution": {
      type: "string",
      doc: "With basic, missing tables and columns are created. Unset: they are.",
      default: null,
      earlierDefault: "none",
      oneOf: ["none", "basic"],
      importance: "high",
    },
    "field.include.list": { type: "list", doc: "The fields to write, as field or topic:field.", default: [] },
    "field.exclude.list": { type: "list", doc: "The fields to leave out, as field or topic:field.", default: [] },
    "quote.identifiers": {
      type: "boolean",
      doc: "With false, table and column names are case-insensitive and created in lower case.",
      default: false,
      importance: "low",
    },
    "use.time.zone": UTC_ONLY,
    "database.time_zone": UTC_ONLY,
    "collection.naming.strategy": TABLE_NAMING,
    "table.naming.strategy": TABLE_NAMING,
    "collection.table.format": unsupportedSetting("use ${source.table} in collection.name.format", "${table}"),
    "column.naming.strategy": unsupportedSetting(
      "rename fields with the ReplaceField transform",
      "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy",
    ),
    "connection.user": confluentSetting("connection.username"),
    "auto.create": confluentSetting("schema.evolution", "true"),
    "auto.evolve": confluentSetting("schema.evolution", "true"),
    "pk.mode": confluentSetting("primary.key.mode"),
    "pk.fields": confluentSetting("primary.key.fields"),
    "fields.whitelist": confluentSetting("field.include.list"),
  },
  validate(config) {
    const errors = keyModeErrors(config, config["primary.key.mode"], config["primary.key.fields"], NAMES);
    if (config["field.include.list"].length > 0 && config["field.exclude.list"].length > 0)
      errors.push({ setting: "field.exclude.list", message: "set field.include.list or field.exclude.list, not both" });
    return errors;
  },
  keepsZeros: true,
  plan: planTasks,
  task(config, own) {
    const { "collection.name.format": format, "schema.evolution": evolution } = config;
    const options: SinkOptions = {
      connection: {
        address: parseConnectionUrl(config["connection.url"]),
        user: config["connection.username"],
        password: config["connection.password"],
      },
      tableFormat: format === "${topic}" ? (config["table.name.format"] ?? format) : format,
      topicInName: (topic) => topic.replaceAll(".", "_"),
      foldsNames: !config["quote.identifiers"],
      insertMode: config["insert.mode"],
      keyMode: config["primary.key.mode"],
      keyFields: config["primary.key.fields"],
      isWanted: fieldFilter(config["field.include.list"], config["field.exclude.list"]),
      isUnavailable: placeholderTest(config["unavailable.value.placeholder"]),
      deletes: config["delete.enabled"] === false ? "skip" : "apply",
      truncates: config["truncate.enabled"],
      createsTables: evolution === null ? null : evolution === "basic",
      addsColumns: evolution !== "none",
      hasEarlierDefaults: config[DEFAULTS] === "0.6",
      names: NAMES,
    };
    return new JdbcSinkTask(options, own);
  },
});
