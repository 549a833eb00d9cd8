/** Determines from the content type and query whether a body is a record stream, and how to split and parse it. */
import { httpProblem, throwProblem } from "@vitrine/api";
import { CSV_SEPARATORS, ownValue } from "@vitrine/core";
import type { CsvRecord } from "@vitrine/formats/csv";
import { FileError, type FileLine, type LineOptions, LineReader } from "@vitrine/formats/files";
import { arrayBodySplitter } from "../body/array-body-splitter.ts";
import { fileSplitter } from "../body/body-splitter.ts";
import { jsonValue, parseRecordLine } from "../body/envelope.ts";
import type { Envelope } from "../body/envelope.ts";
import type { MediaType } from "../body/media-type.ts";
import { keysOfStream } from "../body/record-keys.ts";
import { fileProblem, rejectingFileErrors } from "../body/text-encoding.ts";
import type { StreamSource } from "../writing/produce/stream-run.ts";
import type { ValuesQuery, WriteOptions } from "../writing/produce/write-options.ts";
import { rejectParameter } from "../http/query.ts";

const NDJSON = new Set(["application/x-ndjson", "application/jsonl", "application/ndjson", "application/x-jsonlines"]);
const SEQUENCES = new Set(["application/json-seq"]);
/** The types that curl and HTML forms send by default. */
export const DEFAULT_TYPES: ReadonlySet<string> = new Set(["", "application/x-www-form-urlencoded"]);
const CSV_PARAMETERS = ["separator", "header_line", "types"] as const;
const NO_HEADERS: readonly never[] = [];
const LINES = new Set([...DEFAULT_TYPES, "text/plain", "text/csv", "application/octet-stream"]);

interface JsonBody {
  readonly type: MediaType;
  readonly recordBytes: number;
}

interface ValuesBody extends JsonBody {
  readonly split: ValuesQuery["split"];
  readonly options: WriteOptions;
}

/** Converts each CSV row to a JSON object. Returns null if the body is not to be read as CSV rows. */
export function csvSource(
  type: MediaType,
  query: ValuesQuery,
  options: WriteOptions,
  recordBytes: number,
): Promise<StreamSource<CsvRecord | FileError>> | null {
  const { split = "rows" } = query;
  if (query.split === "rows" && type.name !== "text/csv") throwProblem(notSplit("rows", "text/csv", type));
  if (type.name !== "text/csv" || split !== "rows") {
    const given = CSV_PARAMETERS.find((name) => query[name] !== undefined);
    if (given !== undefined) rejectParameter(`?${given}`, "applies only to text/csv rows");
    return null;
  }
  return loadCsvSource(type, query, options, recordBytes);
}

async function loadCsvSource(
  type: MediaType,
  query: ValuesQuery,
  { partition }: WriteOptions,
  recordBytes: number,
): Promise<StreamSource<CsvRecord | FileError>> {
  const { key = query.key_field ?? null, separator, header_line: headerLine = null, types = null } = query;
  const { csvBodySplitter } = await import("../body/csv-body-splitter.ts");
  const splitter = csvBodySplitter({
    charset: type.charset,
    recordBytesMax: recordBytes,
    separator: separator === undefined ? null : ownValue(CSV_SEPARATORS, separator)!,
    headerLine,
    hasHeader: type.header !== "absent",
    key,
    types,
    hasSchema: query.schema !== undefined,
  });
  return {
    splitter,
    parse(piece, timestampMs) {
      const { key: keyText, value: row } = valid(piece);
      const value = typeof row === "string" ? Buffer.from(row) : null;
      const record = { key: keyText === null ? null : Buffer.from(keyText), value, headers: NO_HEADERS, timestampMs };
      return typeof row === "string" ? { record, partition } : { record, partition, row };
    },
  };
}

const valid = <Item>(piece: Item | FileError): Item =>
  piece instanceof FileError ? throwProblem(fileProblem(piece)) : piece;

/** One value per line, json-seq item or array element. Returns null if the whole body is one value. */
export function valueSource(body: ValuesBody): StreamSource<FileLine | FileError> | null {
  const { type, split, options } = body;
  const keyOf = keysOfStream(options);
  const bare = (value: Uint8Array, timestampMs: number) => ({
    record: { key: keyOf(value), value, headers: NO_HEADERS, timestampMs },
    partition: options.partition,
  });
  const unchanged = (piece: FileLine | FileError, nowMs: number) => bare(valid(piece).bytes, nowMs);
  if (split === "none") return null;
  if (split === "array") return { splitter: arrayBodySplitter(type.charset), parse: unchanged };
  const json = jsonSource(body, ({ bytes, line }, nowMs) => bare(jsonValue(bytes, line), nowMs));
  if (json !== null || split === undefined) return json;
  if (!LINES.has(type.name)) throwProblem(notSplit(split, "text/plain", type));
  const splitter = lineSplitter(body, type.name === "application/octet-stream" ? "bytes" : "lines");
  return { splitter, parse: unchanged, continuesAfterInvalid: true };
}

function notSplit(split: string, takes: string, { name }: MediaType) {
  const detail = `split=${split} requires ${takes}, not ${JSON.stringify(name)}`;
  return httpProblem("unsupported-media-type", detail);
}

/** One envelope per line or json-seq item. Returns null if the body is not a stream. */
export function envelopeSource(
  body: JsonBody,
  withKey: (envelope: Envelope) => Envelope,
): StreamSource<FileLine | FileError> | null {
  return jsonSource(body, ({ bytes, line }, nowMs) => withKey(parseRecordLine(bytes, nowMs, line)));
}

function jsonSource(body: JsonBody, parse: StreamSource<FileLine>["parse"]): StreamSource<FileLine | FileError> | null {
  const format = NDJSON.has(body.type.name) ? "ndjson" : SEQUENCES.has(body.type.name) ? "json-seq" : null;
  return format && { splitter: lineSplitter(body, format), parse: (piece, nowMs) => parse(valid(piece), nowMs) };
}

function lineSplitter({ type: { charset }, recordBytes: recordBytesMax }: JsonBody, format: LineOptions["format"]) {
  return fileSplitter(rejectingFileErrors(() => new LineReader({ format, charset, recordBytesMax })));
}
