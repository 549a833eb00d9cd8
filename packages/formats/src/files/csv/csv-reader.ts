/** Reads a stream of CSV as JSON records. It holds back the first rows until they have determined the columns (RF8). */
import { anyLineBreak, type FindBreak, RecordSplitter } from "../../lines.ts";
import { FileError, orFileError, recordTooLarge } from "../file-error.ts";
import type { FileReader } from "../file-reader.ts";
import { UTF8, Utf8Converter, withoutMark } from "../text.ts";
import { QUOTE_FIX, rowBreak } from "./cells.ts";
import { type CellRow, CsvTable } from "./csv-table.ts";
import { declaredSeparator, isBlankRow, quotingBelow, type SyntaxOptions } from "./header.ts";

/** The first rows, up to either limit, determine the types. */
export const SAMPLE_ROWS_MAX = 20_000;
const SAMPLE_BYTES_MAX = 4 * 1024 * 1024;
const QUOTE = '"';

export interface CsvOptions {
  readonly charset: string | null;
  readonly recordBytesMax: number;
  /** Null to use Excel's first line, `sep=;`, or else to detect it. */
  readonly separator: string | null;
  /** Earlier lines are skipped. Null: the first line that is not blank, unless it may be a title. */
  readonly headerLine: number | null;
  readonly hasHeader: boolean;
  /** The name of the key column. */
  readonly key: string | null;
  /** As in `TableOptions`. */
  readonly types: string | null;
  readonly hasSchema: boolean;
}

/** A class for the same reason as `Row`. */
class CsvRecord {
  /** Where the row starts and ends, from 1. A quoted cell may span lines. */
  readonly line: number;
  readonly lastLine: number;
  /** The key column's cell as it is written. Null if that is empty. */
  readonly key: string | null;
  /** JSON text, or the input of the schema if there is one. */
  readonly value: string | CellRow;
  readonly cells: readonly string[];

  constructor({ line, lastLine }: Row, key: string | null, value: string | CellRow, cells: readonly string[]) {
    this.line = line;
    this.lastLine = lastLine;
    this.key = key;
    this.value = value;
    this.cells = cells;
  }

  /** With a schema, all cells are strings. */
  get json(): string {
    if (typeof this.value === "string") return this.value;
    const { names, cells } = this.value;
    const texts = cells.map((cell) => JSON.stringify(cell));
    if (names === null) return `[${texts.join()}]`;
    return `{${names.map((name, at) => `${JSON.stringify(name)}:${texts[at]!}`).join()}}`;
  }
}

/**
 * A class, because V8 learns the lifetime of each literal's objects. The sample's rows live long, so it would put all
 * later rows into the old generation, where they would keep their strings alive until a full collection.
 */
class Row {
  readonly line: number;
  readonly lastLine: number;
  readonly text: string;

  constructor(line: number, lastLine: number, text: string) {
    this.line = line;
    this.lastLine = lastLine;
    this.text = text;
  }
}

export type { CsvRecord };

export class CsvReader implements FileReader<CsvRecord> {
  error: FileError | null = null;
  /** Null until the first rows have been read. */
  table: CsvTable | null = null;
  readonly #options: CsvOptions;
  readonly #converter: Utf8Converter;
  readonly #splitter: RecordSplitter;
  #syntax: SyntaxOptions;
  /** Replaced between rows, as more is known about the separator. */
  #findBreak: FindBreak;
  /** Where the next row starts. */
  #line = 1;
  #keyAt = -1;
  /** The header and the rows below it, until `table` is set. */
  #held: Row[] = [];
  #heldBytes = 0;
  #items: CsvRecord[] = [];

  /** Throws if the charset is unknown. */
  constructor(options: CsvOptions) {
    this.#options = options;
    this.#converter = new Utf8Converter(options.charset);
    this.#splitter = new RecordSplitter((chunk, from) => this.#findBreak(chunk, from), options.recordBytesMax);
    this.#syntax = { separator: options.separator, quote: QUOTE };
    this.#findBreak = this.#headBreak();
  }

  isHolding(): boolean {
    return this.#held.length > Number(this.#options.hasHeader);
  }

  push(chunk: Uint8Array): CsvRecord[] {
    return this.#run(() => this.#split(this.#converter.push(chunk)));
  }

  release(): CsvRecord[] {
    return this.#run(() => this.isHolding() && this.#begin());
  }

  end(): CsvRecord[] {
    return this.#run(() => {
      this.#split(this.#converter.end());
      const last = this.#splitter.end();
      if (last !== null) this.#take(last);
      if (this.#held.length > 0) this.#begin();
      const { headerLine } = this.#options;
      if (this.table !== null || headerLine === null) return;
      const fix: FileError["fix"] = (spell) => `correct ${spell("header_line", String(headerLine))}`;
      throw new FileError("column-names", null, `the file has no content from line ${headerLine} on`, fix);
    });
  }

  /** The rows before an error are still returned, unless they have an error of their own. */
  #run(work: () => unknown): CsvRecord[] {
    if (this.error !== null) return [];
    const result = orFileError(work);
    if (result instanceof FileError) {
      const earlier = this.isHolding() ? orFileError(() => this.#begin()) : undefined;
      this.error = earlier ?? result;
      this.#held = [];
    }
    return this.#items.splice(0);
  }

  #split(text: Uint8Array): void {
    this.#splitter.pushMapped(text, (row) => this.#take(row));
    if (this.#splitter.overflow)
      throw recordTooLarge(this.#line, this.#options.recordBytesMax, `shorten its row, or ${QUOTE_FIX}`);
  }

  #take(bytes: Uint8Array): void {
    const line = this.#line++;
    const { headerLine } = this.#options;
    // A skipped title need not be valid text.
    const isSkipped = headerLine !== null && line < headerLine;
    const decoded = isSkipped ? orFileError(() => UTF8.decode(bytes, line)) : UTF8.decode(bytes, line);
    const text = typeof decoded === "string" ? withoutMark(decoded) : "";
    if (text.includes(QUOTE)) this.#line += text.match(/\r\n?|\n/g)?.length ?? 0;
    const row = new Row(line, this.#line - 1, text);
    if (this.table !== null) return this.#add(this.table, row);
    const declared = line === 1 ? declaredSeparator(text) : undefined;
    if (declared !== undefined) this.#syntax = { separator: this.#options.separator ?? declared, quote: QUOTE };
    if (this.#held.length === 0 && (isSkipped || declared !== undefined || isBlankRow(text))) {
      if (isSkipped || declared !== undefined) this.#findBreak = this.#headBreak();
    } else if (text !== "") this.#hold(row, bytes.length);
  }

  /** Quotes in a skipped line mean nothing. */
  #headBreak(): FindBreak {
    return this.#line < (this.#options.headerLine ?? 0) ? anyLineBreak() : rowBreak(quotingBelow(null, this.#syntax));
  }

  #hold(row: Row, sizeBytes: number): void {
    if (this.#held.push(row) === 1) this.#findBreak = rowBreak(quotingBelow(row.text, this.#syntax));
    this.#heldBytes += sizeBytes;
    if (this.#held.length > SAMPLE_ROWS_MAX || (this.#heldBytes > SAMPLE_BYTES_MAX && this.isHolding())) this.#begin();
  }

  #begin(): void {
    const { hasHeader, headerLine, types, hasSchema, key } = this.#options;
    const rows = this.#held.splice(0);
    const below = rows.slice(1).filter(({ text }) => !isBlankRow(text));
    const options = { ...this.#syntax, hasHeader, isHeaderCertain: headerLine !== null, types, hasSchema };
    const table = new CsvTable(rows[0]!, below, options);
    this.#keyAt = key === null ? -1 : table.indexOf(key, "the key column");
    this.table = table;
    for (const row of rows.slice(Number(hasHeader))) this.#add(table, row);
  }

  /** Throws for an invalid row, because it may also have shifted or swallowed the cells of later ones. */
  #add(table: CsvTable, row: Row): void {
    const cells = row.text === "\x1a" ? null : table.cells(row);
    if (cells === null) return;
    const key = this.#keyAt === -1 ? null : cells[this.#keyAt] || null;
    const value = this.#options.hasSchema ? table.schemaRow(cells, row.line) : table.json(cells, row);
    this.#items.push(new CsvRecord(row, key, value, cells));
  }
}
