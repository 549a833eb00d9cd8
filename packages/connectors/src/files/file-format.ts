/** Turns the bytes of records into keys and values, according to the connector's settings. */
import type { ConnectValue, Schema, SchemaAndValue } from "@vitrine/connect/plugin";
import { isMembers, parseJson } from "@vitrine/connect/plugin";
import { SEPARATORS } from "@vitrine/formats/csv";
import { type CsvSettings, dialectOf, HEADER_ROWS_MAX, headerIndex, type IsNull } from "./csv-dialect.ts";
import { type CsvRow, readRows, withInferredTypes } from "./csv-table.ts";
import { characterOf, type FileSourceConfig, formatOf } from "./file-source-settings.ts";
import { type FileText, hasUtf16Mark, textReader, withoutMark } from "./file-text.ts";
import type { HeaderSearch } from "./followed-file.ts";
import { joinedLines } from "./joined-lines.ts";
import { csvSplitter, type FileRecord, lineSplitter, type FileSplitter } from "./file-splitter.ts";
import { parseRowSchema, stringSchema, typedRow } from "./row-schema.ts";

/** Undefined for an empty record, and an `Error` for an invalid one. */
type ReadResult<Value> = Value | undefined | Error;

interface KeyAndValue {
  readonly key?: SchemaAndValue;
  readonly value: SchemaAndValue;
  /** Why a line is delivered as bytes instead of a string. */
  readonly warning?: string;
}

const BYTES: Schema = { type: "bytes" };

const NULL_INDICATORS: ReadonlyMap<string, IsNull> = new Map<string, IsNull>([
  ["EMPTY_SEPARATORS", (isQuoted) => !isQuoted],
  ["EMPTY_QUOTES", (isQuoted) => isQuoted],
  ["BOTH", () => true],
]);

export class FileFormat {
  readonly #config: FileSourceConfig;
  readonly #format: FileSourceConfig["format"];
  readonly #csv: CsvSettings;
  readonly #decode: (bytes: Buffer) => FileText;
  readonly #startsRecord: ((line: string) => boolean) | null;
  readonly #keySchema: Schema | null;
  readonly #valueSchema: Schema | null;
  #generated: { readonly names: string; readonly schema: Schema } | null = null;

  constructor(config: FileSourceConfig, startsRecord: ((line: string) => boolean) | null) {
    const { "csv.separator.char": separator, "key.schema": key, "value.schema": value } = config;
    const keyFields = config["schema.generation.key.fields"];
    this.#config = config;
    this.#format = formatOf(config);
    this.#csv = {
      separator: separator === null ? null : characterOf(separator),
      quote: characterOf(config["csv.quote.char"])!,
    };
    this.#decode = textReader(config["csv.file.charset"] ?? config["file.charset"]);
    this.#startsRecord = startsRecord;
    const generatedKey = keyFields.length > 0 ? stringSchema(config["schema.generation.key.name"], keyFields) : null;
    this.#keySchema = key ? parseRowSchema(key) : generatedKey;
    this.#valueSchema = value ? parseRowSchema(value) : null;
  }

  splitter(position: number, header: Buffer | null): FileSplitter {
    const startsRecord = this.#startsRecord;
    if (this.#format !== "csv") {
      const lines = lineSplitter(position);
      return startsRecord ? joinedLines(lines, { startsRecord, bytesMax: this.#config["record.max.bytes"] }) : lines;
    }
    const dialect = this.#dialect(header);
    const isUnknown = header === null && this.#csv.separator === null && this.#config["csv.first.row.as.header"];
    return csvSplitter(position, isUnknown ? SEPARATORS : [dialect.separator], dialect);
  }

  /** Null if every record is data. */
  get headerSearch(): HeaderSearch | null {
    const { "csv.first.row.as.header": hasHeader, "csv.skip.lines": skipLines } = this.#config;
    const skipped = skipLines ?? 0;
    if (this.#format !== "csv" || (!hasHeader && skipped === 0)) return null;
    return {
      recordsMax: skipped + HEADER_ROWS_MAX,
      find: (records, isResumed) => {
        if (!hasHeader) return records.length > skipped ? records[skipped - 1]! : null;
        const rows = records.slice(skipped).map(({ bytes }) => bytes.toString("utf8"));
        const index = headerIndex(rows, this.#csv, skipLines === null && !isResumed);
        return index === null ? null : records[skipped + index]!;
      },
    };
  }

  /** `records` are from one file, and `header` is what `headerSearch` found in it. */
  read(records: readonly FileRecord[], header: Buffer | null): ReadResult<KeyAndValue>[] {
    if (this.#format === "bytes") return records.map(({ bytes }) => ({ value: { schema: BYTES, value: bytes } }));
    if (this.#format === "lines") return records.map((record) => this.#line(record));
    return this.#values(records, header).map((value) => {
      if (value === undefined || value instanceof Error) return value;
      try {
        return this.#withSchemas(value);
      } catch (error) {
        return error as Error;
      }
    });
  }

  /** A stray byte must not stop a log, nor be replaced (IO18). */
  #line({ bytes, start }: FileRecord): ReadResult<KeyAndValue> {
    const { text, error } = this.#decode(bytes);
    if (error === null) return { value: { value: start === 0 ? withoutMark(text) : text } };
    return start === 0 && hasUtf16Mark(bytes) ? new Error(error) : { value: { value: bytes }, warning: error };
  }

  #values(records: readonly FileRecord[], header: Buffer | null): ReadResult<ConnectValue>[] {
    const decoded = records.map(({ bytes }) => this.#decode(bytes));
    const texts = decoded.map(({ text }, i) => (records[i]!.start === 0 ? withoutMark(text) : text));
    if (this.#format === "ndjson") return texts.map((text, i) => errorOf(decoded[i]!) ?? readJson(withoutMark(text)));
    const names = header !== null && this.#config["csv.first.row.as.header"] ? this.#decode(header) : null;
    const error = names && errorOf(names);
    if (error !== null) return texts.map(() => error);
    const isNull = NULL_INDICATORS.get(this.#config["csv.null.field.indicator"]);
    // Without a header row, the columns are the fields of the schema in their order.
    const columns = names ? withoutMark(names.text) : (this.#valueSchema?.fields!.map(({ field }) => field) ?? null);
    const rows = readRows(texts, columns, this.#dialect(header), isNull);
    return rows.map((row, i) => errorOf(decoded[i]!) ?? row);
  }

  #dialect(header: Buffer | null) {
    const hasNames = header !== null && this.#config["csv.first.row.as.header"];
    return dialectOf(hasNames ? this.#decode(header).text : null, this.#csv);
  }

  #withSchemas(row: ConnectValue): KeyAndValue {
    const schema = this.#valueSchema ?? this.#generatedSchema(row);
    const infersTypes = this.#format === "csv" && this.#config.format === "typed-csv";
    const value =
      schema === null ? { value: infersTypes ? withInferredTypes(row as CsvRow) : row } : typedRow(row, schema);
    return this.#keySchema === null ? { value } : { key: typedRow(row, this.#keySchema), value };
  }

  #generatedSchema(row: ConnectValue): Schema | null {
    if (!this.#config["schema.generation.enabled"] || !isMembers(row)) return null;
    const fields = Object.keys(row);
    const names = JSON.stringify(fields);
    if (this.#generated?.names !== names)
      this.#generated = { names, schema: stringSchema(this.#config["schema.generation.value.name"], fields) };
    return this.#generated.schema;
  }
}

function errorOf({ error }: FileText): Error | null {
  return error === null ? null : new Error(error);
}

function readJson(line: string): ReadResult<ConnectValue> {
  if (line.trim() === "") return undefined;
  try {
    return parseJson(line);
  } catch (error) {
    // This is how a pretty-printed document starts.
    const hint = /^\s*[[{]\s*$/.test(line)
      ? "; each line must be a complete value: convert an array with jq -c '.[]' FILE, other JSON with jq -c . FILE"
      : "";
    return new Error(`it is not valid JSON: ${(error as Error).message}${hint}`);
  }
}
