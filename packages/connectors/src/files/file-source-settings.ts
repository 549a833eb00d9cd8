/** Settings of the file source, named as in Kafka's FileStream source and in Spool Dir. */
import type { ConfigOf, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { unsupportedSetting } from "@vitrine/connect/plugin";
import { StrictDecoder } from "@vitrine/formats/files";
import { resolve } from "node:path";
import { RE2JS } from "re2js";
import { parseRowSchema } from "./row-schema.ts";

const SPOOL_DIR_FORMATS = new Map<string, "csv" | "ndjson" | "lines">([
  ["SpoolDirCsvSourceConnector", "csv"],
  ["SpoolDirJsonSourceConnector", "ndjson"],
  ["SpoolDirSchemaLessJsonSourceConnector", "lines"],
  ["SpoolDirLineDelimitedSourceConnector", "lines"],
]);

export const SPOOL_DIR_CLASSES = [...SPOOL_DIR_FORMATS.keys()].flatMap((name) => [
  name,
  `com.github.jcustenborder.kafka.connect.spooldir.${name}`,
]);

/** A character given as itself, as `\t`, or by its code as in Spool Dir (9 is a tab). Null if it is none of these. */
export function characterOf(setting: string): string | null {
  const text = setting.length > 1 ? setting.replaceAll(" ", "") : setting;
  const character = /^\d{1,3}$/.test(text) ? String.fromCharCode(Number(text)) : text.replace(/^\\t$/, "\t");
  return character.length === 1 && !"\r\n\0".includes(character) ? character : null;
}

const checkCharacter = (value: string) =>
  (characterOf(value)?.charCodeAt(0) ?? 128) < 128 ? null : "must be one ASCII character or its code (9 for a tab)";

/** Turns a parser that throws into a check. */
const parses = (parser: (value: string) => unknown) => (value: string) => {
  try {
    if (value !== "") parser(value);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
};

const checkCharset = (value: string) => {
  try {
    // Line breaks are found by byte value, which does not work in UTF-16.
    return new StrictDecoder(value).encoding.startsWith("utf-16")
      ? "UTF-16 is not read; save the files as UTF-8, for example with iconv -f UTF-16 -t UTF-8"
      : null;
  } catch {
    return "unknown character set; try utf-8, windows-1252 or shift_jis";
  }
};

/** Java's syntax, such as `(?i)`, where RE2 has it; otherwise JavaScript's, which has lookaround. */
export function fileNameMatcher(pattern: string): (name: string) => boolean {
  try {
    const compiled = RE2JS.compile(pattern);
    return (name) => compiled.matches(name);
  } catch {
    const whole = new RegExp(`^(?:${new RegExp(pattern).source})$`);
    return (name) => whole.test(name);
  }
}

const FIXED_CSV = "cells are read as RFC 4180 specifies";

export const FILE_SOURCE_SETTINGS = {
  topic: { type: "string", doc: "The topic to write to.", importance: "high" },
  file: {
    type: "string",
    doc: "The file to read; after a rotation, the old file (app.log.1) is read to its end.",
    default: null,
    importance: "high",
  },
  "input.path": {
    type: "string",
    doc: "A directory to read instead of one file; new files are picked up.",
    default: null,
    importance: "high",
  },
  "input.file.pattern": {
    type: "string",
    doc: "Regular expression that a whole file name in input.path must match.",
    default: ".*",
    check: parses(fileNameMatcher),
  },
  format: {
    type: "string",
    doc: "lines: each line is a string; ndjson: each line is JSON; csv or typed-csv: each row is an object; bytes: each line unchanged.",
    default: "lines",
    oneOf: ["lines", "ndjson", "csv", "typed-csv", "bytes"],
    importance: "high",
  },
  "record.start.pattern": {
    type: "string",
    doc: "Regular expression for lines that start a record, for example ^\\d{4}-; other lines, such as a stack trace, join the previous record.",
    default: null,
    check: parses((value) => RE2JS.compile(value)),
  },
  "file.charset": { type: "string", doc: "The character set of the files.", default: "UTF-8", check: checkCharset },
  "csv.file.charset": {
    type: "string",
    doc: "Overrides file.charset.",
    default: null,
    hidden: true,
    check: checkCharset,
  },
  "csv.separator.char": {
    type: "string",
    doc: "The character between cells, or its code (9 for a tab). By default the comma, semicolon, tab or bar in the header row.",
    default: null,
    keepsWhiteSpace: true,
    check: checkCharacter,
  },
  "csv.quote.char": {
    type: "string",
    doc: "The character around quoted cells, or its code.",
    default: '"',
    check: checkCharacter,
    importance: "low",
  },
  "csv.first.row.as.header": {
    type: "boolean",
    doc: "The first row has the column names; otherwise they are column01, column02 and so on.",
    default: true,
  },
  "csv.skip.lines": {
    type: "int",
    doc: "Rows to skip at the start of each file, such as titles.",
    default: null,
    min: 0,
    max: 10_000,
  },
  "csv.types": {
    type: "string",
    doc: "text: every cell is a string. A list such as zip:text,price:decimal-comma names the types of some columns, and the others are inferred.",
    default: null,
  },
  "csv.null.field.indicator": {
    type: "string",
    doc: "Which empty cells are null instead of an empty string.",
    default: "NEITHER",
    oneOf: ["NEITHER", "EMPTY_SEPARATORS", "EMPTY_QUOTES", "BOTH"],
    importance: "low",
  },
  "schema.generation.enabled": {
    type: "boolean",
    doc: "Gives CSV rows and JSON objects a schema in which every field is an optional string.",
    default: false,
  },
  "schema.generation.key.fields": { type: "list", doc: "The fields that form the record key.", default: [] },
  "schema.generation.key.name": {
    type: "string",
    doc: "The name of the generated key schema.",
    default: "com.github.jcustenborder.kafka.connect.model.Key",
    importance: "low",
  },
  "schema.generation.value.name": {
    type: "string",
    doc: "The name of the generated value schema.",
    default: "com.github.jcustenborder.kafka.connect.model.Value",
    importance: "low",
  },
  "key.schema": {
    type: "string",
    doc: "The fields of the record key and their types, in Spool Dir's JSON form.",
    default: null,
    check: parses(parseRowSchema),
    importance: "low",
  },
  "value.schema": {
    type: "string",
    doc: "The fields of the record value and their types, in Spool Dir's JSON form.",
    default: null,
    check: parses(parseRowSchema),
    importance: "low",
  },
  "halt.on.error": {
    type: "boolean",
    doc: "An unreadable record fails the task; false: it is skipped and logged.",
    default: true,
  },
  "finished.path": {
    type: "string",
    doc: "The directory to which finished files of input.path are moved.",
    default: null,
  },
  "error.path": {
    type: "string",
    doc: "The directory for finished files in which records were skipped.",
    default: null,
  },
  "cleanup.policy": {
    type: "string",
    doc: "What happens to a finished file of input.path. By default MOVE if finished.path is set, otherwise NONE.",
    default: null,
    oneOf: ["NONE", "MOVE", "DELETE"],
    importance: "low",
  },
  "file.minimum.age.ms": {
    type: "long",
    doc: "A new file is not read until it has been unchanged for this long.",
    default: 0,
    min: 0,
    importance: "low",
  },
  "timestamp.mode": {
    type: "string",
    doc: "The record timestamp: the time of reading, or the modification time of the file.",
    default: "PROCESS_TIME",
    oneOf: ["PROCESS_TIME", "FILE_TIME"],
    importance: "low",
  },
  "batch.size": {
    type: "int",
    doc: "The maximum number of records read at once.",
    default: 2000,
    min: 1,
    max: 100_000,
  },
  "record.max.bytes": {
    type: "int",
    doc: "The maximum size of a line or row, in bytes.",
    default: 1_048_576,
    min: 1,
    max: 104_857_600,
    importance: "low",
  },
  "poll.interval.ms": {
    type: "long",
    doc: "Time between two checks for new data.",
    default: 500,
    min: 1,
    max: 3_600_000,
    importance: "low",
  },
  "last.line.wait.ms": {
    type: "long",
    doc: "A file that has been unchanged for this long is finished, and a last line without a line break is complete. By default 10 seconds, but such a line then waits unless its file is rotated, moved or deleted.",
    default: null,
    min: 0,
    importance: "low",
  },
  "spool.dir.class": {
    type: "string",
    doc: "Spool Dir's class names imply a format.",
    default: null,
    hidden: true,
    namePattern: /^connector\.class$/,
  },
  "csv.escape.char": unsupportedSetting("a quote inside a quoted cell must be doubled", "0", "34"),
  "csv.strict.quotes": unsupportedSetting(FIXED_CSV, "false"),
  "csv.ignore.quotations": unsupportedSetting(FIXED_CSV, "false"),
  "csv.keep.carriage.return": unsupportedSetting("a CR outside quotes always ends the row", "false"),
  "input.path.walk.recursively": unsupportedSetting("create one connector per directory", "false"),
  "files.sort.attributes": unsupportedSetting("files are read in order of modification", "LastModifiedAsc"),
  "parser.timestamp.timezone": unsupportedSetting("times without a zone are UTC", "UTC"),
  "parser.timestamp.date.formats": unsupportedSetting(
    "times must be ISO 8601; read other formats as strings and use the TimestampConverter transform",
    "yyyy-MM-dd'T'HH:mm:ss,yyyy-MM-dd' 'HH:mm:ss",
  ),
  "timestamp.field": unsupportedSetting("use timestamp.mode=PROCESS_TIME or FILE_TIME"),
} as const satisfies SettingDefs;

export type FileSourceConfig = ConfigOf<typeof FILE_SOURCE_SETTINGS>;

export function formatOf(config: FileSourceConfig): Exclude<FileSourceConfig["format"], "typed-csv"> {
  return spoolDirFormatOf(config) ?? (config.format === "typed-csv" ? "csv" : config.format);
}

function spoolDirFormatOf(config: FileSourceConfig) {
  const [name = ""] = config["spool.dir.class"].values();
  return SPOOL_DIR_FORMATS.get(name.trim().replace(/^.*\./, ""));
}

/** Each cell of `typed-csv` has its own type, for a connector with stored offsets of a release up to 0.6 (IO17a). */
export const PER_CELL_TYPES = "per-cell";

/**
 * IO17a. As the shared reader takes them, or `PER_CELL_TYPES`. A value schema converts the cells itself, and Spool
 * Dir's classes keep their strings.
 */
export function csvTypesOf(config: FileSourceConfig, isFromEarlierRelease: boolean): string {
  if (formatOf(config) !== "csv" || config["value.schema"] || config["schema.generation.enabled"]) return "text";
  if (config["csv.types"]) return config["csv.types"];
  if (isFromEarlierRelease) return config.format === "typed-csv" ? PER_CELL_TYPES : "text";
  return config.format === "typed-csv" || spoolDirFormatOf(config) === undefined ? "infer" : "text";
}

export function cleanupOf(config: FileSourceConfig): "NONE" | "MOVE" | "DELETE" {
  return config["cleanup.policy"] ?? (config["finished.path"] ? "MOVE" : "NONE");
}

export function validateFileSource(config: FileSourceConfig): SettingFault[] {
  const { file, "input.path": directory, "csv.separator.char": separator } = config;
  if ((file === null) === (directory === null))
    return [
      { setting: file === null ? "file" : "input.path", message: "set either file, or input.path for a directory" },
    ];
  const errors: SettingFault[] = [];
  const cleanup = cleanupOf(config);
  if (cleanup !== "NONE" && directory === null)
    errors.push({ setting: "finished.path", message: "only files of input.path are moved or deleted" });
  if (cleanup === "MOVE" && !config["finished.path"])
    errors.push({ setting: "finished.path", message: "cleanup.policy=MOVE requires finished.path" });
  for (const [setting, path] of [
    ["finished.path", config["finished.path"]],
    ["error.path", config["error.path"]],
  ] as const)
    if (path && directory !== null && resolve(path) === resolve(directory))
      errors.push({ setting, message: `${setting} must differ from input.path` });
  if (separator !== null && characterOf(separator) === characterOf(config["csv.quote.char"]))
    errors.push({ setting: "csv.separator.char", message: "the separator must differ from csv.quote.char" });
  if (config.format === "typed-csv" && (config["value.schema"] || config["schema.generation.enabled"]))
    errors.push({ setting: "format", message: "typed-csv infers types, but a value schema sets them; use format=csv" });
  const hasSchema = config["key.schema"] || config["value.schema"] || config["schema.generation.key.fields"].length > 0;
  if (hasSchema && !["csv", "ndjson"].includes(formatOf(config)))
    errors.push({ setting: "format", message: "key fields and schemas require format=csv or format=ndjson" });
  return errors;
}
