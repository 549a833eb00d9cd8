/** Reads a file as the items of its format, and detects the format. */
import { ENVELOPE_MEMBERS } from "@vitrine/api";
import { memberSlices } from "@vitrine/live-client";
import { isJson } from "../../format/json-fields.ts";
import type { CsvOptions, CsvRow } from "./csv-splitter.ts";
import { readText } from "./file-text.ts";
import { JsonSplitter, LINE_BREAK, LineSplitter, type Splitter, type TextItem } from "./splitters.ts";

export const FILE_FORMATS = ["ndjson", "json", "csv", "lines"] as const;
export type FileFormat = (typeof FILE_FORMATS)[number];

export interface ReadOptions extends CsvOptions {
  readonly format: FileFormat;
  readonly encoding: string;
}

export type Item = TextItem | CsvRow;

export interface ItemChunk {
  readonly items: readonly Item[];
  /** The CSV's column names; empty for other formats. */
  readonly columns: readonly string[];
  readonly readBytes: number;
}

/** Throws an error for the user where the file becomes unreadable. */
export async function* readItems(file: Blob, options: ReadOptions): AsyncGenerator<ItemChunk> {
  const splitter = await splitterFor(options);
  let columns: readonly string[] = [];
  const chunkOf = (items: Item[], readBytes: number): ItemChunk => {
    const [first] = items;
    if (columns.length === 0 && first !== undefined && "cells" in first) {
      columns = columnNames(first);
      items.shift();
    }
    const isBlank = (item: Item) => options.format === "ndjson" && "text" in item && item.text.trim() === "";
    return { items: items.filter((item) => !isBlank(item)), columns, readBytes };
  };
  for await (const { text, readBytes } of readText(file, options.encoding)) {
    const items = await splitter.push(text);
    yield chunkOf(readBytes === file.size ? [...items, ...(await splitter.end())] : items, readBytes);
  }
}

async function splitterFor(options: ReadOptions): Promise<Splitter<Item>> {
  if (options.format === "csv") return new (await import("./csv-splitter.ts")).CsvSplitter(options);
  return options.format === "json" ? new JsonSplitter() : new LineSplitter();
}

function columnNames({ line, cells }: CsvRow): string[] {
  const trimmed = cells.map((cell) => cell.trim());
  // Many programs end every row with a delimiter. A single name followed by empty cells is more likely a title.
  const count = trimmed.findLastIndex((name) => name !== "") + 1;
  const names = count > 1 ? trimmed.slice(0, count) : trimmed;
  const fix = "Give every column its own name, or set the header line.";
  if (names.includes("")) throw new Error(`Column ${names.indexOf("") + 1} on line ${line} has no name. ${fix}`);
  const seen = new Set<string>();
  const repeated = names.find((name) => seen.has(name) || !seen.add(name));
  if (repeated !== undefined) throw new Error(`Line ${line} has two columns named "${repeated}". ${fix}`);
  return names;
}

/** Detects the format from the file's extension and its first chunk. */
export async function detectFormat(file: File, encoding: string): Promise<FileFormat> {
  if (/\.[ct]sv$/i.test(file.name)) return "csv";
  const first = await readText(file, encoding).next();
  const start = first.done === true ? "" : first.value.text.trim();
  const [line = "", second] = start.split(LINE_BREAK, 2);
  if (/^[[{]/.test(line) && second !== undefined && isJson(line)) return "ndjson";
  if (/\.(?:ndjson|jsonl)$/i.test(file.name) && !start.startsWith("[")) return "ndjson";
  // A log line such as `[INFO] started` is not JSON.
  return /\.json$/i.test(file.name) || /^(?:\{\s*"|\[\s*[{"])/.test(start) ? "json" : "lines";
}

/** Whether these JSON texts all have the form of the console's NDJSON download. */
export function areEnvelopes(documents: readonly string[]): boolean {
  const known: readonly string[] = ENVELOPE_MEMBERS;
  const isEnvelope = (json: string) => {
    const names = json.startsWith("{") ? [...memberSlices(json, 0).keys()] : [];
    return (
      names.length > 1 && names.every((name) => known.includes(name)) && names.some((name) => name.startsWith("value"))
    );
  };
  return documents.length > 0 && documents.every(isEnvelope);
}
