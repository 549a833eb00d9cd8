/** The settings of Confluent's S3 sink: each that selects, routes or changes data is implemented or rejected. */
import type { ConfigOf, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { DEFAULTS_SETTING, javaDateFormatError, unsupportedSetting } from "@vitrine/connect/plugin";
import { DECIMAL_FORMAT, TIME_FORMAT } from "../value-forms.ts";

const PARTITIONERS = [
  "DefaultPartitioner",
  "FieldPartitioner",
  "TimeBasedPartitioner",
  "DailyPartitioner",
  "HourlyPartitioner",
] as const;

/** By class name, with or without its package. */
export function partitionerName(name: string): (typeof PARTITIONERS)[number] | undefined {
  return PARTITIONERS.find((partitioner) => partitioner === name.split(".").at(-1));
}

export function formatName(name: string): "json" | "avro" | "parquet" | "bytearray" | undefined {
  const simple = name.split(".").at(-1)!.toLowerCase();
  return (["json", "avro", "parquet", "bytearray"] as const).find((format) => simple.startsWith(format));
}

export function extractorName(name: string): "Record" | "RecordField" | "Wallclock" | undefined {
  const simple = name.replace(/^.*\$|TimestampExtractor$/g, "").toLowerCase();
  return (["Record", "RecordField", "Wallclock"] as const).find((one) => one.toLowerCase() === simple);
}

const STORE = { group: "Store", importance: "low" } as const;
const NAMES = { group: "Object names", importance: "low" } as const;
const DEFAULT_CREDENTIALS = [
  "com.amazonaws.auth.DefaultAWSCredentialsProviderChain",
  "com.amazonaws.auth.EnvironmentVariableCredentialsProvider",
  "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
  "software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider",
];

export const S3_SETTINGS = {
  "s3.bucket.name": { type: "string", doc: "The bucket.", importance: "high" },
  "s3.region": { type: "string", doc: "The bucket's region.", default: "us-west-2", importance: "high" },
  "store.url": {
    type: "string",
    doc: "URL of an S3-compatible store; by default Amazon S3.",
    default: null,
    check: (value) =>
      /^https?:$/.test(URL.parse(value)?.protocol ?? "") ? null : "must begin with http:// or https://",
  },
  "aws.access.key.id": {
    type: "string",
    doc: "The access key; by default credentials come from the environment, the profile or the host's role.",
    default: null,
  },
  "aws.secret.access.key": { type: "password", doc: "The secret of that key.", default: null },
  "topics.dir": { type: "string", doc: "Prefix of all objects.", default: "topics" },
  "format.class": {
    type: "class",
    doc: "JsonFormat: one JSON value per line; AvroFormat: Avro container files; ParquetFormat: columns; ByteArrayFormat: the values' bytes.",
    default: "JsonFormat",
    importance: "high",
    check: (value) =>
      formatName(value) === undefined ? "must be JsonFormat, AvroFormat, ParquetFormat or ByteArrayFormat" : null,
  },
  "s3.compression.type": {
    type: "string",
    doc: "Compression of JsonFormat and ByteArrayFormat.",
    default: "none",
    oneOf: ["none", "gzip"],
  },
  "parquet.codec": {
    type: "string",
    doc: "Compression of ParquetFormat; lz4 and lzo are written as snappy.",
    default: "snappy",
    oneOf: ["snappy", "gzip", "zstd", "brotli", "none", "uncompressed", "lz4", "lzo"],
    importance: "low",
  },
  "avro.codec": {
    type: "string",
    doc: "Compression of AvroFormat; bzip2 and xz are written as deflate.",
    default: "null",
    oneOf: ["null", "deflate", "snappy", "zstandard", "bzip2", "xz"],
    importance: "low",
  },
  "connect.meta.data": {
    type: "boolean",
    doc: "AvroFormat stores Connect's names, versions and parameters in the Avro schema.",
    default: true,
    importance: "low",
  },
  "enhanced.avro.schema.support": {
    type: "boolean",
    doc: "AvroFormat always preserves enums and namespaces.",
    default: true,
    hidden: true,
  },
  "schema.compatibility": {
    type: "string",
    doc: "NONE: each schema has its own objects. BACKWARD or FULL: AvroFormat writes older records with a schema that adds fields.",
    default: "NONE",
    check: (value) => (/^(?:NONE|BACKWARD|FULL|)$/i.test(value) ? null : "not supported; use NONE, BACKWARD or FULL"),
    // Tasks ignore a rejected value of a hidden setting, and stored configurations may have FORWARD.
    hidden: true,
  },
  "json.decimal.format": DECIMAL_FORMAT,
  "time.format": TIME_FORMAT,
  ...DEFAULTS_SETTING,
  "format.bytearray.extension": { type: "string", doc: "Extension of ByteArrayFormat.", default: ".bin", ...NAMES },
  "format.bytearray.separator": {
    type: "string",
    doc: "Written after each value by ByteArrayFormat; Java escapes such as \\n are understood.",
    default: "\n",
    keepsWhiteSpace: true,
    importance: "low",
  },
  "behavior.on.null.values": {
    type: "string",
    doc: "A tombstone is ignored, or is an error. Unset: an error, unless it follows its delete event.",
    default: null,
    earlierDefault: "ignore",
    oneOf: ["ignore", "fail"],
    importance: "low",
  },
  "flush.size": {
    type: "int",
    doc: "The number of records of a partition that are written together.",
    min: 1,
    max: 10_000_000,
    importance: "high",
  },
  "rotate.interval.ms": {
    type: "long",
    doc: "The longest time between the first and the last record of an object; -1: no limit.",
    default: -1,
    min: -1,
  },
  "rotate.schedule.interval.ms": {
    type: "long",
    doc: "Records are written at the latest after waiting this long; -1: no limit.",
    default: -1,
    min: -1,
  },
  "partitioner.class": {
    type: "class",
    doc: "DefaultPartitioner: a folder per partition; FieldPartitioner: by field values; TimeBasedPartitioner, DailyPartitioner, HourlyPartitioner: by time.",
    default: "DefaultPartitioner",
    check: (value) => (partitionerName(value) === undefined ? `must be one of ${PARTITIONERS.join(", ")}` : null),
    group: NAMES.group,
  },
  "partition.field.name": { type: "list", doc: "The fields of FieldPartitioner.", default: [], ...NAMES },
  "path.format": {
    type: "string",
    doc: "The folder of TimeBasedPartitioner as a Joda-Time pattern, such as 'year'=YYYY/'month'=MM.",
    default: "",
    check: (value) => javaDateFormatError(value, { dialect: "joda" }),
    ...NAMES,
  },
  "partition.duration.ms": {
    type: "long",
    doc: "The time that one folder of TimeBasedPartitioner covers.",
    default: -1,
    min: -1,
    ...NAMES,
  },
  timezone: {
    type: "string",
    doc: "Time zone of the folder names.",
    default: "UTC",
    check: (value) => javaDateFormatError("H", { timeZone: value || "UTC" }),
    ...NAMES,
  },
  locale: { type: "string", doc: "Language of month and day names; only English has names.", default: "en", ...NAMES },
  "timestamp.extractor": {
    type: "string",
    doc: "The time of a record: Record (its timestamp), RecordField (timestamp.field) or Wallclock.",
    default: "Record",
    check: (value) => (extractorName(value) === undefined ? "must be Record, RecordField or Wallclock" : null),
    ...NAMES,
  },
  "timestamp.field": {
    type: "string",
    doc: "The field of RecordField; dots separate nested names.",
    default: "timestamp",
    ...NAMES,
  },
  "directory.delim": { type: "string", doc: "Separates the folders in an object's key.", default: "/", ...NAMES },
  "file.delim": { type: "string", doc: "Separates topic, partition and offset in a name.", default: "+", ...NAMES },
  "filename.offset.zero.pad.width": {
    type: "int",
    doc: "Digits of the offset in a name.",
    default: 10,
    min: 0,
    max: 100,
    ...NAMES,
  },
  "enable.conditional.writes": {
    type: "boolean",
    doc: "Set false for a store that ignores If-None-Match; the sink then looks for an existing object before each write.",
    default: true,
    ...STORE,
  },
  "s3.path.style.access.enabled": {
    type: "boolean",
    doc: "Puts the bucket in the path instead of the host name; by default true with store.url.",
    default: null,
    ...STORE,
  },
  "s3.ssea.name": { type: "string", doc: "Server-side encryption: AES256 or aws:kms.", default: "", ...STORE },
  "s3.sse.kms.key.id": { type: "string", doc: "The KMS key for aws:kms.", default: "", ...STORE },
  "s3.sse.customer.key": { type: "password", doc: "Your own key for AES256, in base64.", default: null, ...STORE },
  "s3.acl.canned": {
    type: "string",
    doc: "Canned ACL of new objects, such as bucket-owner-full-control.",
    default: "",
    ...STORE,
  },
  "s3.object.tagging": {
    type: "boolean",
    doc: "Tags objects with startOffset, endOffset and recordCount.",
    default: false,
    ...STORE,
  },
  "s3.object.tagging.key.value.pairs": { type: "list", doc: "More tags, each as key:value.", default: [], ...STORE },
  "storage.class": unsupportedSetting("objects are stored in S3", "io.confluent.connect.s3.storage.S3Storage"),
  "store.kafka.keys": unsupportedSetting("only values are stored", "false"),
  "store.kafka.headers": unsupportedSetting("only values are stored; copy headers into them with a transform", "false"),
  "s3.schema.partition.affix.type": unsupportedSetting("folders are not named after schemas", "NONE"),
  "s3.proxy.url": unsupportedSetting("the sink connects to the store directly"),
  "s3.credentials.provider.class": unsupportedSetting(
    "use aws.access.key.id, or configure a role in the worker's AWS profile",
    ...DEFAULT_CREDENTIALS,
  ),
} as const satisfies SettingDefs;

export type S3Config = ConfigOf<typeof S3_SETTINGS>;

export const projects = (config: S3Config): boolean => /^(?:BACKWARD|FULL)$/i.test(config["schema.compatibility"]);

export function validateS3Sink(config: S3Config): SettingFault[] {
  const errors: SettingFault[] = [];
  const need = (holds: boolean, setting: keyof S3Config, message: string) => {
    if (!holds) errors.push({ setting, message });
  };
  const { "aws.access.key.id": key, "aws.secret.access.key": secret, "path.format": pattern, locale } = config;
  const missing = key === null ? "aws.access.key.id" : "aws.secret.access.key";
  need(
    (key === null) === (secret === null),
    missing,
    "aws.access.key.id and aws.secret.access.key must be set together",
  );
  need(
    !projects(config) || formatName(config["format.class"]) === "avro",
    "schema.compatibility",
    `schema.compatibility=${config["schema.compatibility"]} is supported only with AvroFormat; use NONE`,
  );
  const partitioner = partitionerName(config["partitioner.class"]);
  if (partitioner === "FieldPartitioner")
    need(
      config["partition.field.name"].length > 0,
      "partition.field.name",
      "FieldPartitioner needs partition.field.name",
    );
  if (partitioner === "TimeBasedPartitioner") {
    need(pattern !== "", "path.format", "TimeBasedPartitioner needs path.format, such as 'year'=YYYY/'month'=MM");
    const durationMs = config["partition.duration.ms"];
    need(durationMs > 0, "partition.duration.ms", "TimeBasedPartitioner needs a positive partition.duration.ms");
    const hasNames = /MMM|[EGaz]/.test(pattern.replaceAll(/'[^']*'/g, " "));
    const message = `path.format has month or day names, which are not available for the locale ${locale}; use numbers or en`;
    need(!hasNames || /^(?:en|us|$)/i.test(locale), "locale", message);
  }
  return errors;
}
