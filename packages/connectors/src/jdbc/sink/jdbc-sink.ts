/** The sink with the settings of Confluent's JDBC sink. */
import type { SettingFault } from "@vitrine/connect/plugin";
import { DEFAULTS, defineSink, unsupportedSetting } from "@vitrine/connect/plugin";
import { type DatabaseAddress, parseConnectionUrl } from "../connection-url.ts";
import { CONNECTION_PASSWORD, CONNECTION_URL, CONNECTION_USER } from "../open-database.ts";
import { ReplicaTask, replicaErrors } from "../replica/replica-task.ts";
import { SHARED_SETTINGS, type SinkOptions, UTC_ONLY, keyModeErrors, tableFormatProblem } from "./sink-options.ts";
import { JdbcSinkTask, planTasks } from "./sink-task.ts";
import { placeholderTest } from "./unavailable.ts";

const NAMES = {
  keyMode: "pk.mode",
  keyFields: "pk.fields",
  createTables: "auto.create=true",
  addColumns: "auto.evolve=true",
  selectFields: "fields.whitelist",
  skipDeletes: "drop deletes with a transform",
};

/** To PostgreSQL, `shop.public.orders` is a table of the database `shop`. Elsewhere it becomes `shop_public_orders`. */
function topicInName(topic: string, address: DatabaseAddress): string {
  const parts = topic.split(".");
  if (address.dialect === "sqlite" || parts.length < 3) return topic;
  return parts.length === 3 && parts[0] === address.database ? topic : parts.join("_");
}

export const jdbcSink = defineSink({
  name: "JdbcSink",
  aliases: [
    "JdbcSinkConnector",
    "io.confluent.connect.jdbc.JdbcSinkConnector",
    "io.aiven.connect.jdbc.JdbcSinkConnector",
  ],
  version: "1.0",
  type: "sink",
  doc: "Writes records as rows to SQLite or PostgreSQL tables.",
  config: {
    ...CONNECTION_URL,
    "connection.user": CONNECTION_USER,
    "connection.password": CONNECTION_PASSWORD,
    "table.name.format": {
      type: "string",
      doc: "The table name, with the placeholders ${topic}, ${source.schema} and ${source.table}.",
      default: "${topic}",
      importance: "high",
      check: tableFormatProblem,
    },
    "pk.mode": {
      type: "string",
      doc:
        "Where the primary key comes from: the record's key, its value, or its topic, partition and offset (kafka). " +
        "Unset: the record's key for upserts, otherwise none.",
      default: null,
      earlierDefault: "none",
      oneOf: ["none", "kafka", "record_key", "record_value"],
      importance: "high",
    },
    "pk.fields": {
      type: "list",
      doc: "The primary key columns; by default all fields of the record's key.",
      default: [],
      importance: "high",
    },
    ...SHARED_SETTINGS,
    "insert.mode": {
      ...SHARED_SETTINGS["insert.mode"],
      doc: `${SHARED_SETTINGS["insert.mode"].doc} replica applies the topic of a CDC source with snapshot.mode=replica.`,
      oneOf: ["insert", "upsert", "update", "replica"],
    },
    "fields.whitelist": { type: "list", doc: "The fields to write; by default all.", default: [] },
    "auto.create": {
      type: "boolean",
      doc: "Creates missing tables. Unset: it does.",
      default: null,
      earlierDefault: false,
    },
    "auto.evolve": {
      type: "boolean",
      doc: "Adds missing columns. Unset: it does.",
      default: null,
      earlierDefault: false,
    },
    "quote.sql.identifiers": {
      type: "string",
      doc: "With never, table and column names are case-insensitive and created in lower case.",
      default: "always",
      oneOf: ["always", "never"],
      importance: "low",
    },
    "db.timezone": UTC_ONLY,
    "date.timezone": unsupportedSetting("dates are written without a time zone", "DB_TIMEZONE", "UTC"),
    "timestamp.fields.list": unsupportedSetting("convert these fields with the TimestampConverter transform"),
    "table.name.normalize": unsupportedSetting("set table.name.format, or rename topics with RegexRouter", "false"),
    "topics.to.tables.mapping": unsupportedSetting("rename topics with the RegexRouter transform"),
  },
  validate(config) {
    const { "pk.mode": keyMode, "pk.fields": fields, "insert.mode": insertMode } = config;
    if (insertMode === "replica")
      return replicaErrors(config["connection.url"], {
        "table.name.format": config["table.name.format"] !== "${topic}",
        "pk.mode": keyMode !== null && keyMode !== "none",
        "fields.whitelist": config["fields.whitelist"].length > 0,
        "auto.create": config["auto.create"] === true,
        "auto.evolve": config["auto.evolve"] === true,
      });
    const errors: SettingFault[] = keyModeErrors({ ...config, "insert.mode": insertMode }, keyMode, fields, NAMES);
    if (keyMode === "record_value" && fields.length === 0)
      errors.push({ setting: "pk.fields", message: "pk.mode=record_value needs the key's fields in pk.fields" });
    return errors;
  },
  keepsZeros: true,
  plan: planTasks,
  task(config, own) {
    const account = { user: config["connection.user"], password: config["connection.password"] };
    if (config["insert.mode"] === "replica") return new ReplicaTask(config["connection.url"], account);
    const wanted = new Set(config["fields.whitelist"]);
    const address = parseConnectionUrl(config["connection.url"]);
    const hasEarlierDefaults = config[DEFAULTS] === "0.6";
    const options: SinkOptions = {
      connection: { address, ...account },
      tableFormat: config["table.name.format"],
      topicInName: (topic) => (hasEarlierDefaults ? topic : topicInName(topic, address)),
      foldsNames: config["quote.sql.identifiers"] === "never",
      insertMode: config["insert.mode"],
      keyMode: config["pk.mode"],
      keyFields: config["pk.fields"],
      isWanted: (_topic, field) => wanted.size === 0 || wanted.has(field),
      isUnavailable: placeholderTest(config["unavailable.value.placeholder"]),
      deletes: config["delete.enabled"] === false ? "reject" : "apply",
      truncates: config["truncate.enabled"],
      createsTables: config["auto.create"],
      addsColumns: config["auto.evolve"] ?? true,
      hasEarlierDefaults,
      names: NAMES,
    };
    return new JdbcSinkTask(options, own);
  },
});
