/** Turns a CSV, JSON or JSON lines file into seed records (IN10). Performs no I/O of its own. */
import { extname } from "node:path";
import { CSV_SEPARATORS, ownValue } from "@vitrine/core";
import { CsvBodySplitter, JsonSyntaxError, scanValue } from "@vitrine/http-api/body";
import { skipSpace, type Span, walkArray, walkObject } from "@vitrine/http-api/body";
import { ProblemError } from "@vitrine/operations";
import type { InitSource, Payload, SeedRecord } from "./declared-state.ts";
import { LocatedError } from "./located-error.ts";
import { parseRecord, RECORD_FIELDS, type RecordShape } from "./parse-record.ts";
import { lineCounter, readReferenced } from "./referenced-file.ts";
import { parseYaml, type YamlValue } from "./yaml-value.ts";

const FORMATS = new Map(Object.entries({ csv: "CSV", tsv: "CSV", json: "JSON", jsonl: "NDJSON", ndjson: "NDJSON" }));
const CSV_FIELDS = ["types", "separator", "header_line"];
const LINE_MAX = 2 ** 31 - 1;
const DEFAULTS = { headers: [], partition: null, timestampMs: null };

interface SeedFile {
  readonly path: string;
  readonly bytes: Buffer;
  readonly fields: ReadonlyMap<string, YamlValue>;
  readonly keyField: string | null;
  readonly shape: RecordShape;
}

interface JsonItem {
  readonly at: string;
  readonly json: string;
}

export async function parseSeedFile(
  item: YamlValue,
  shape: RecordShape,
  source: InitSource,
  errors: string[],
): Promise<SeedRecord[]> {
  const given = item.entries();
  const path = given.get("file")!.text();
  const format =
    given.get("format")?.oneOf([...new Set(FORMATS.values())]) ?? FORMATS.get(extname(path).slice(1).toLowerCase());
  if (format === undefined) item.fail(`needs format: csv, json or ndjson, because the extension of ${path} is unknown`);
  const fields = item.fields(["file"], ["format", "key_field", ...(format === "CSV" ? CSV_FIELDS : ["contains"])]);
  const text = format === undefined ? null : readReferenced(fields.get("file")!, source);
  if (text === null) return [];
  const file = { path, bytes: Buffer.from(text), fields, keyField: fields.get("key_field")?.text() ?? null, shape };
  try {
    if (format === "CSV") return nonEmpty(path, await csvRecords(file));
    return jsonRecords(file, nonEmpty(path, jsonItems(file, format === "JSON")), errors);
  } catch (error) {
    if (!(error instanceof LocatedError)) throw error;
    errors.push(error.message);
    return [];
  }
}

/** A topic is seeded only once, so the records of a failed export could not be added at a later start. */
function nonEmpty<Item>(path: string, items: Item[]): Item[] {
  if (items.length > 0) return items;
  throw new LocatedError(path, "the file has no records; add some, or remove it from the topic's records");
}

const stored = (data: string | Uint8Array): Payload => ({ base64: Buffer.from(data).toString("base64") });

async function csvRecords({ path, bytes, fields, keyField, shape }: SeedFile): Promise<SeedRecord[]> {
  const choice = (name: string, choices: readonly string[]) =>
    fields
      .get(name)
      ?.oneOf(choices.map((one) => one.toUpperCase()))
      .toLowerCase();
  const cellTypes = choice("types", ["text", "infer"]) === "infer" ? "infer" : "text";
  const splitter = new CsvBodySplitter({
    charset: null,
    recordBytes: bytes.length + 1,
    separator: ownValue(CSV_SEPARATORS, choice("separator", Object.keys(CSV_SEPARATORS)) ?? "") ?? null,
    headerLine: fields.get("header_line")?.integer(1, LINE_MAX) ?? null,
    rejectsTitles: true,
    named: true,
    key: keyField,
    types: shape.valueEncoding === null ? cellTypes : "text",
  });
  try {
    // With a final line break, the splitter never suspects that an HTTP client has removed them.
    const rows = [...(await splitter.push(Buffer.concat([bytes, Buffer.from("\n")]))), ...(await splitter.end())];
    return rows.map((row) => {
      const { key, value } = row.columns.record(row);
      return {
        ...DEFAULTS,
        at: `${path}:${row.line}`,
        key:
          key && (shape.keyEncoding ? { json: JSON.stringify(Buffer.from(key).toString()), cellTypes } : stored(key)),
        value: shape.valueEncoding ? { json: Buffer.from(value).toString(), cellTypes } : stored(value),
      };
    });
  } catch (error) {
    if (!(error instanceof ProblemError)) throw error;
    const { detail, hint, line }: { detail: string; hint?: string; line?: number } = error.problem;
    // The splitter's messages name the parameters of an upload.
    const fix = hint?.replace(/; if there is no header.*/, "").replaceAll(/(header_line|separator)=/g, "$1: ");
    const message = detail.replace(/^key=/, "key_field ") + (fix === undefined ? "" : `; ${fix}`);
    throw new LocatedError(line === undefined ? path : `${path}:${line}`, message);
  }
}

/** `isDocument`: a top-level array holds the items, and their indentation is not data. */
function jsonItems({ path, bytes }: SeedFile, isDocument: boolean): JsonItem[] {
  const lineAt = lineCounter(bytes);
  const items: JsonItem[] = [];
  const add = ({ start, end }: Span) => {
    const json = bytes.toString("utf8", start, end);
    items.push({
      at: `${path}:${lineAt(start)}`,
      json: isDocument ? json.replaceAll(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, "$1") : json,
    });
    return end;
  };
  try {
    for (let start = skipSpace(bytes, 0, bytes.length); start < bytes.length;) {
      let limit = isDocument ? bytes.length : start;
      while (limit < bytes.length && bytes[limit] !== 0x0a && bytes[limit] !== 0x0d) limit++;
      const isList = isDocument && bytes[start] === 0x5b;
      const end = isList ? walkArray(bytes, start, limit, add) : add({ start, end: scanValue(bytes, start, limit) });
      start = skipSpace(bytes, end, bytes.length);
      if (start < bytes.length && lineAt(end) === lineAt(start))
        throw new JsonSyntaxError("expected the end of the line after a value", start);
    }
    return items;
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    const fix = isDocument ? "" : "; write one value per line, or set format: json";
    throw new LocatedError(`${path}:${lineAt(error.at)}`, `invalid JSON: ${error.message}${fix}`);
  }
}

function jsonRecords({ fields, keyField, shape }: SeedFile, items: readonly JsonItem[], errors: string[]) {
  const contains = fields.get("contains")?.oneOf(["VALUES", "RECORDS"]);
  if (contains === "RECORDS") {
    fields.get("key_field")?.fail("cannot be combined with contains: records, whose items have a key field");
    return items.flatMap(({ at, json }) => {
      const record = parseYaml(json, { at }, errors);
      return record === null ? [] : { ...parseRecord(record, shape), at };
    });
  }
  if (contains === undefined && items.every(resemblesRecord))
    throw new LocatedError(
      items[0]!.at,
      "the items have the fields of a record; set contains: records to use those fields, or contains: values to " +
        "store each item whole",
    );
  return items.map((item): SeedRecord => {
    const key = keyField === null ? null : keyOf(item, keyField, shape);
    return { ...DEFAULTS, at: item.at, key, value: shape.valueEncoding ? { json: item.json } : stored(item.json) };
  });
}

function keyOf(item: JsonItem, field: string, { keyEncoding }: RecordShape): Payload {
  const json = membersOf(item).get(field);
  if (json === undefined)
    throw new LocatedError(
      item.at,
      `the value lacks the key_field ${field}; set it to null for a record without a key`,
    );
  if (json === "null") return null;
  if (keyEncoding !== null) return { json };
  const text = json.startsWith('"') ? (JSON.parse(json) as string) : json;
  if (text.isWellFormed()) return stored(text);
  throw new LocatedError(item.at, "the key contains an unpaired surrogate, which UTF-8 cannot store");
}

function resemblesRecord(item: JsonItem): boolean {
  const names = [...membersOf(item).keys()];
  const isConsumed = ["partition", "offset", "value"].every((name) => names.includes(name));
  return (
    isConsumed ||
    (names.some((name) => name.startsWith("value")) && names.every((name) => RECORD_FIELDS.includes(name)))
  );
}

/** The JSON text of each member; empty unless the item is an object. */
function membersOf({ at, json }: JsonItem): Map<string, string> {
  const members = new Map<string, string>();
  if (!json.startsWith("{")) return members;
  const bytes = Buffer.from(json);
  try {
    walkObject(bytes, 0, bytes.length, (name, { start, end }) => members.set(name, bytes.toString("utf8", start, end)));
  } catch (error) {
    throw error instanceof JsonSyntaxError ? new LocatedError(at, error.message) : error;
  }
  return members;
}
