/** The settings of Confluent's JDBC source. */
import type { ConfigOf, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { DEFAULTS_SETTING, unsupportedSetting } from "@vitrine/connect/plugin";
import { patternsError } from "../../name-patterns.ts";
import { CONNECTION_PASSWORD, CONNECTION_URL, CONNECTION_USER } from "../open-database.ts";
import { timeZoneProblem } from "../time-zone.ts";

/** Splits an entry of a column mapping, `PATTERN:column` or `PATTERN:[column|column]`. */
export function mappingEntry(entry: string): { readonly pattern: string; readonly columns: readonly string[] } {
  const at = entry.lastIndexOf(":");
  const columns = entry.slice(at + 1).replace(/^\[(.*)\]$/, "$1");
  return { pattern: entry.slice(0, Math.max(at, 0)), columns: columns.split("|").map((name) => name.trim()) };
}

function mappingProblem(list: string): string | null {
  const patterns = list === "" ? [] : list.split(",").map((entry) => mappingEntry(entry).pattern);
  return patterns.includes("") ? "each entry must be TABLE_PATTERN:COLUMN" : patternsError(patterns.join(","));
}

export const SOURCE_SETTINGS = {
  ...DEFAULTS_SETTING,
  ...CONNECTION_URL,
  "connection.user": CONNECTION_USER,
  "connection.password": CONNECTION_PASSWORD,
  mode: {
    type: "string",
    doc: "How new rows are found; bulk reads the whole table at each poll.",
    oneOf: ["bulk", "incrementing", "timestamp", "timestamp+incrementing"],
    importance: "high",
  },
  "incrementing.column.name": {
    type: "string",
    doc: "The strictly increasing integer column; by default the table's auto-incrementing column.",
    default: "",
    importance: "high",
  },
  "timestamp.column.name": {
    type: "list",
    doc: "The columns with a row's modification time; the first that is not null counts.",
    default: [],
    importance: "high",
  },
  "topic.prefix": {
    type: "string",
    doc: "Precedes the table name in the topic name; with query, the whole topic name.",
    default: "",
    importance: "high",
    check: (value) => (/^[\w.-]*$/.test(value) ? null : "may only contain letters, digits, '.', '_' and '-'"),
  },
  "table.whitelist": { type: "list", doc: "The tables to read, as table or schema.table.", default: [] },
  "table.blacklist": { type: "list", doc: "The tables to leave out, as table or schema.table.", default: [] },
  "table.include.list": {
    type: "list",
    doc: "Regular expressions for the tables to read.",
    default: [],
    check: patternsError,
  },
  "table.exclude.list": {
    type: "list",
    doc: "Regular expressions for the tables to leave out.",
    default: [],
    check: patternsError,
  },
  "schema.pattern": { type: "string", doc: "A LIKE pattern for the PostgreSQL schemas to read.", default: null },
  "table.types": {
    type: "list",
    doc: "The kinds of table to read.",
    default: ["TABLE"],
    oneOf: ["TABLE", "PARTITIONED TABLE", "VIEW", "MATERIALIZED VIEW", "FOREIGN TABLE"],
    importance: "low",
  },
  query: { type: "string", doc: "A SELECT statement to read instead of tables.", default: "" },
  "incrementing.column.mapping": {
    type: "list",
    doc: "The incrementing column per table, as TABLE_PATTERN:column.",
    default: [],
    importance: "low",
    check: mappingProblem,
  },
  "timestamp.columns.mapping": {
    type: "list",
    doc: "The timestamp columns per table, as TABLE_PATTERN:[column|column].",
    default: [],
    importance: "low",
    check: mappingProblem,
  },
  "poll.interval.ms": { type: "int", doc: "The pause between polls of a table.", default: 5_000, min: 1 },
  "table.poll.interval.ms": {
    type: "int",
    doc: "How often to check for new and dropped tables.",
    default: 60_000,
    min: 1,
    importance: "low",
  },
  "batch.max.rows": {
    type: "int",
    doc: "The maximum number of rows fetched at once.",
    default: 100,
    min: 1,
    max: 1_000_000,
  },
  "timestamp.delay.interval.ms": {
    type: "long",
    doc: "An extra wait before a row is read, for timestamps from another clock, or a standby.",
    importance: "low",
    default: 0,
    min: 0,
  },
  "timestamp.initial": {
    type: "long",
    doc: "The first poll reads rows after this time, in milliseconds since 1970; -1 is the current time.",
    default: null,
    importance: "low",
  },
  "validate.non.null": {
    type: "boolean",
    doc: "Requires NOT NULL on the incrementing column and on one timestamp column.",
    default: true,
    importance: "low",
  },
  "numeric.mapping": {
    type: "string",
    doc: "Whether NUMERIC columns become integers or doubles instead of decimals.",
    default: "none",
    oneOf: ["none", "precision_only", "best_fit", "best_fit_eager_double"],
  },
  "timestamp.granularity": {
    type: "string",
    doc: "Selects one of Confluent's forms of timestamps; connect_logical has only milliseconds. Unset: exact.",
    default: null,
    earlierDefault: "connect_logical",
    oneOf: [
      "connect_logical",
      "micros_long",
      "micros_string",
      "micros_iso_datetime_string",
      "nanos_long",
      "nanos_string",
      "nanos_iso_datetime_string",
    ],
  },
  "db.timezone": {
    type: "string",
    doc: "The time zone of timestamps that are stored without one.",
    default: "UTC",
    check: timeZoneProblem,
  },
  "catalog.pattern": unsupportedSetting("name the database in connection.url"),
  "query.suffix": unsupportedSetting("put the clause into query; batch.max.rows limits a fetch"),
  "query.masked": unsupportedSetting("use query"),
  "numeric.precision.mapping": unsupportedSetting("use numeric.mapping=precision_only", "false"),
  "incrementing.initial": unsupportedSetting("select the first row with a WHERE clause in query", "-1"),
  "transaction.isolation.mode": unsupportedSetting(
    "each poll reads one snapshot of committed rows",
    "DEFAULT",
    "READ_COMMITTED",
    "REPEATABLE_READ",
  ),
} as const satisfies SettingDefs;

export type SourceConfig = ConfigOf<typeof SOURCE_SETTINGS>;

export function validateJdbcSource(config: SourceConfig): SettingFault[] {
  const errors: SettingFault[] = [];
  const hasQuery = config.query !== "";
  const lists = ["table.whitelist", "table.blacklist", "table.include.list", "table.exclude.list"] as const;
  const mappings = ["incrementing.column.mapping", "timestamp.columns.mapping"] as const;
  for (const setting of [...lists, ...mappings])
    if (hasQuery && config[setting].length > 0)
      errors.push({ setting, message: `${setting} has no effect with query; remove one of them` });
  if (hasQuery && config["topic.prefix"] === "")
    errors.push({ setting: "topic.prefix", message: "with query, topic.prefix must name the topic" });
  if (hasQuery && config.mode.endsWith("incrementing") && config["incrementing.column.name"] === "")
    errors.push({ setting: "incrementing.column.name", message: `with query, mode=${config.mode} needs this column` });
  const timestampColumns = config["timestamp.column.name"].length + config["timestamp.columns.mapping"].length;
  if (config.mode.startsWith("timestamp") && timestampColumns === 0)
    errors.push({ setting: "timestamp.column.name", message: `mode=${config.mode} needs a timestamp column` });
  return errors;
}
