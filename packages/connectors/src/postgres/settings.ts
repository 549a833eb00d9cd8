/** The settings of the PostgreSQL CDC source, named as in Debezium. */
import { type ConfigOf, DEFAULTS_SETTING, type SettingDefs, unsupportedSetting } from "@vitrine/connect/plugin";
import { SIGNAL_SETTINGS } from "./incremental/settings.ts";
import { LARGE_VALUE_SETTINGS } from "./large-values/settings.ts";
import { keyColumnsError, listError } from "./records/name-lists.ts";

export const DEFAULT_SLOT = "debezium";

/** Not of the type `list`, because a regular expression may contain commas. */
const patterns = (doc: string) => ({ type: "string", doc, default: "", check: listError }) as const;
const choice = <const Values extends readonly [string, ...string[]]>(doc: string, ...oneOf: Values) =>
  ({ type: "string", doc, default: oneOf[0] as string, oneOf }) as const;
const flag = (doc: string, isOn: boolean) => ({ type: "boolean", doc, default: isOn }) as const;
const file = (doc: string) => ({ type: "string", doc, default: null }) as const;
const batchSize = (doc: string) =>
  ({ type: "int", doc, default: 2048, min: 1, max: 100_000, importance: "low" }) as const;
const repairIds = (doc: string) =>
  ({
    type: "list",
    doc,
    default: [],
    check: (ids: string) =>
      ids.split(",").every((id) => /^\d{0,9}$/.test(id.trim())) ? null : "must be a list of integers, such as 1,2",
  }) as const;
const renamed = (name: string) => unsupportedSetting(`use ${name}`);
export const topicPart = (value: string) =>
  /^[\w.-]+$/.test(value) ? null : "may contain only letters, digits, dots, hyphens and underscores";

const CONNECTION = {
  "database.hostname": { type: "string", doc: "Host of the PostgreSQL server.", importance: "high" },
  "database.port": { type: "int", doc: "Port of the server.", default: 5432, min: 1, max: 65_535 },
  "database.user": { type: "string", doc: "A user with the REPLICATION attribute.", importance: "high" },
  "database.password": { type: "password", doc: "The user's password.", default: null, importance: "high" },
  "database.dbname": { type: "string", doc: "The database to capture.", importance: "high" },
  "database.sslmode": choice(
    "Whether to use TLS, and whether to verify the server's certificate authority and host name.",
    "prefer",
    "disable",
    "allow",
    "require",
    "verify-ca",
    "verify-full",
  ),
  "database.sslrootcert": file("File with the certificate authorities that verify the server."),
  "database.sslcert": file("File with the client certificate."),
  "database.sslkey": file("File with the client's private key: PEM, PKCS #8 DER, or PKCS #12 (.p12, .pfx)."),
  "database.sslpassword": { type: "password", doc: "Password of the private key.", default: null },
  "topic.prefix": {
    type: "string",
    doc: "First part of each topic name, before schema and table. Offsets are stored under it.",
    default: null,
    importance: "high",
    check: topicPart,
  },
  "database.server.name": {
    type: "string",
    doc: "The name of topic.prefix in Debezium 1.",
    default: null,
    hidden: true,
  },
} as const satisfies SettingDefs;

const SELECTION = {
  "table.include.list": {
    ...patterns("Regular expressions of the tables to capture, as schema.table. Empty: all."),
    importance: "high",
  },
  "table.exclude.list": patterns("Regular expressions of the tables to leave out."),
  "schema.include.list": patterns("Regular expressions of the schemas to capture. Empty: all."),
  "schema.exclude.list": patterns("Regular expressions of the schemas to leave out."),
  "database.include.list": { ...patterns("Must match database.dbname."), hidden: true },
  "database.exclude.list": { ...patterns("Must not match database.dbname."), hidden: true },
  "column.include.list": patterns("Regular expressions of the columns in values, as schema.table.column. Empty: all."),
  "column.exclude.list": patterns("Regular expressions of the columns to leave out of values."),
  // One family, so that a misspelled member is rejected instead of ignored.
  "column.mask.with.N.chars": {
    ...patterns(
      "Regular expressions of the columns to replace with N asterisks. Likewise column.mask.hash.ALGORITHM.with.salt.SALT and column.truncate.to.N.chars.",
    ),
    default: null,
    namePattern: /^column\.(?:mask|truncate)\..*$/,
  },
  "message.key.columns": {
    type: "string",
    doc: "Key columns to use instead of the primary key, as schema.table:column,column;schema.other:column.",
    default: "",
    check: keyColumnsError,
  },
  "skipped.operations": {
    type: "list",
    doc: "Operations to leave out: c, u, d, or t for TRUNCATE.",
    default: [],
    earlierDefault: ["t"],
    oneOf: ["c", "u", "d", "t", "none"],
  },
  "skip.messages.without.change": flag("Leave out updates of no captured column. Needs REPLICA IDENTITY FULL.", false),
  "tombstones.on.delete": flag("Follow a delete with a tombstone, so that compaction removes the row.", true),
} as const satisfies SettingDefs;

const REPLICATION = {
  "snapshot.mode": choice(
    "When existing rows are read: at the first start, at every start, once without streaming, also after the position is lost, or never. replica sends all tables to one topic, for an exact copy by insert.mode=replica.",
    "initial",
    "always",
    "initial_only",
    "when_needed",
    "no_data",
    "never",
    "replica",
  ),
  "snapshot.include.collection.list": patterns("Regular expressions of the captured tables to snapshot. Empty: all."),
  "snapshot.select.statement.overrides": {
    type: "list",
    doc: "Tables, as schema.table, whose snapshot uses a SELECT statement of your own.",
    default: [],
  },
  "snapshot.select.statement.overrides.SCHEMA.TABLE": {
    type: "string",
    doc: "The SELECT statement for one of these tables.",
    default: null,
    namePattern: /^snapshot\.select\.statement\.overrides\..+$/,
  },
  "snapshot.fetch.size": batchSize("The maximum number of snapshot rows read at once."),
  "max.batch.size": batchSize("The maximum number of changes read at once."),
  "plugin.name": { type: "string", doc: "The connector always uses pgoutput.", default: "pgoutput", hidden: true },
  "slot.name": {
    type: "string",
    doc: "The replication slot, which is created if it is missing. Unset: debezium, or a name of its own if another connector has that.",
    default: null,
    earlierDefault: DEFAULT_SLOT,
    check: (value) =>
      /^[a-z0-9_]{1,63}$/.test(value) ? null : "may contain only lower-case letters, digits and underscores",
  },
  "slot.failover": flag("Let standbys synchronize the slot. Needs PostgreSQL 17 or newer.", false),
  "offset.mismatch.strategy": choice(
    "If the slot is ahead of the stored position, trust_offset fails; the others skip the lost changes.",
    "trust_offset",
    "trust_slot",
    "trust_greater_lsn",
    "no_validation",
  ),
  "publication.name": {
    type: "string",
    doc: "The publication whose changes are read.",
    default: "dbz_publication",
    check: (value) => (/^\w{1,63}$/.test(value) ? null : "may contain only letters, digits and underscores"),
  },
  "publication.autocreate.mode": {
    type: "string",
    doc: "What a new publication contains: all tables (needs a superuser), the captured tables, or none. With disabled, it must exist. Unset: as filtered, but a publication that you have filled is left alone.",
    default: null,
    oneOf: ["all_tables", "filtered", "no_tables", "disabled"],
  },
  "snapshot.on.column.change": {
    type: "boolean",
    doc: "Read a table again when a migration has changed its existing rows. Unset: if the table has a snapshot.",
    default: null,
    earlierDefault: false,
  },
  "snapshot.repair.ids": repairIds("The numbers of listed problems whose tables are to be read again."),
  "snapshot.repair.dismissed.ids": repairIds("The numbers of listed problems whose copies are to stay as they are."),
  "removed.rows.report.enabled": flag(
    "With false, copies retain the rows of a removed partition, and no problem is listed.",
    true,
  ),
  "table.poll.interval.ms": {
    type: "int",
    doc: "How often the catalog is checked for new tables and migrations.",
    default: 5_000,
    min: 10,
    importance: "low",
  },
  "publish.via.partition.root": flag("A new publication reports partitions as their partitioned table.", true),
} as const satisfies SettingDefs;

const NAME_MODES = ["none", "avro", "avro_unicode"] as const;

const FORMAT = {
  "decimal.handling.mode": choice("Decimals as bytes with a scale, doubles or strings.", "precise", "double", "string"),
  "money.fraction.digits": { type: "short", doc: "The scale of money values.", default: 2, min: 0, max: 100 },
  "time.precision.mode": choice(
    "Dates and times as numbers in the column's precision, in microseconds, as Connect's millisecond types, or as ISO strings.",
    "adaptive",
    "adaptive_time_microseconds",
    "microseconds",
    "connect",
    "isostring",
  ),
  "interval.handling.mode": {
    ...choice("Intervals as exact ISO strings, or as microseconds, with a month of 30.4375 days.", "string", "numeric"),
    earlierDefault: "numeric",
  },
  "binary.handling.mode": choice("How bytea values are sent.", "bytes", "base64", "base64-url-safe", "hex"),
  "hstore.handling.mode": choice("How hstore values are sent.", "json", "map"),
  "legacy.types.enabled": {
    type: "boolean",
    doc: "Send intervals, money, bits, points, hstore, timetz, domains and uncommon arrays as PostgreSQL's text. Unset: true if the stored offset requires it.",
    default: null,
  },
  "include.unknown.datatypes": {
    type: "boolean",
    doc: "Columns of types without a mapping: true sends bytes, false leaves them out. Unset: PostgreSQL's text.",
    default: null,
  },
  "event.converting.failure.handling.mode": {
    type: "string",
    doc: "For a value that its schema cannot hold, fail stops the task; warn and skip send null. Unset: PostgreSQL's text.",
    default: null,
    oneOf: ["fail", "warn", "skip"],
  },
  "topic.delimiter": { type: "string", doc: "Separates the parts of a topic name.", default: ".", check: topicPart },
  "schema.name.adjustment.mode": choice("How schema names are made valid for Avro.", ...NAME_MODES),
  "field.name.adjustment.mode": choice("How field names are made valid for Avro.", ...NAME_MODES),
  "required.fields.enabled": {
    ...flag(
      "As in Debezium, a NOT NULL column is a required field, which has its default or zero if it is unknown.",
      false,
    ),
    earlierDefault: true,
  },
  "extended.envelope.enabled": flag("Add the rest of Debezium's envelope, such as ts_us, ts_ns and sequence.", false),
  "extended.headers.enabled": flag("Add Debezium's __debezium.context headers.", false),
} as const satisfies SettingDefs;

const UNSUPPORTED = {
  "schema.whitelist": renamed("schema.include.list"),
  "schema.blacklist": renamed("schema.exclude.list"),
  "table.whitelist": renamed("table.include.list"),
  "table.blacklist": renamed("table.exclude.list"),
  "column.whitelist": renamed("column.include.list"),
  "column.blacklist": renamed("column.exclude.list"),
  "table.ignore.builtin": unsupportedSetting("system tables are never captured", "true"),
  "topic.naming.strategy": unsupportedSetting(
    "rename topics with a transform such as RegexRouter",
    "io.debezium.schema.SchemaTopicNamingStrategy",
  ),
  "provide.transaction.metadata": unsupportedSetting("group changes by source.txId instead", "false"),
  "message.prefix.include.list": unsupportedSetting("logical decoding messages are not captured; use an outbox table"),
  "snapshot.query.mode": unsupportedSetting("use snapshot.select.statement.overrides", "select_all"),
  "replica.identity.autoset.values": unsupportedSetting("run ALTER TABLE ... REPLICA IDENTITY yourself"),
  // Only `validate` rejects it, because a stored connector may have it, and must still start.
  "slot.drop.on.stop": { type: "string", doc: "Not supported.", default: "false", hidden: true },
  "slot.stream.params": unsupportedSetting("select tables with the publication and the include lists"),
  "database.initial.statements": unsupportedSetting("set session parameters with ALTER ROLE ... SET"),
  "database.sslfactory": unsupportedSetting(
    "use database.sslmode and database.sslrootcert",
    "org.postgresql.ssl.LibPQFactory",
    "org.postgresql.ssl.NonValidatingFactory",
  ),
  converters: unsupportedSetting("custom converters are Java classes; use the handling modes or a transform"),
  "sourceinfo.struct.maker": unsupportedSetting(
    "change the source field with a transform",
    "io.debezium.connector.postgresql.PostgresSourceInfoStructMaker",
  ),
} as const satisfies SettingDefs;

export const POSTGRES_SETTINGS = {
  ...CONNECTION,
  ...SELECTION,
  ...REPLICATION,
  ...FORMAT,
  ...LARGE_VALUE_SETTINGS,
  ...SIGNAL_SETTINGS,
  ...UNSUPPORTED,
  ...DEFAULTS_SETTING,
} as const;

export type PostgresSourceConfig = ConfigOf<typeof POSTGRES_SETTINGS>;

/** The settings that select tables; all are empty if every table is captured. */
export const tableLists = (config: PostgresSourceConfig): string[] => [
  config["schema.include.list"],
  config["schema.exclude.list"],
  config["table.include.list"],
  config["table.exclude.list"],
];

/** The connector was stored by an earlier release, whose records it must continue to send. */
export const hasEarlierDefaults = (config: PostgresSourceConfig): boolean => config["vitrine.defaults"] === "0.6";

export const isReplica = (config: PostgresSourceConfig): boolean => config["snapshot.mode"] === "replica";

export const topicPrefix = (config: PostgresSourceConfig): string =>
  config["topic.prefix"] ?? config["database.server.name"] ?? "";
