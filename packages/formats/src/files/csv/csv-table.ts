/**
 * The columns of a CSV file, as its first rows determine them, and the conversion of a row to JSON. The JSON is built
 * as text, so numbers keep their digits and a column may be named `__proto__`.
 */
import { closest, counted } from "@vitrine/core";
import { FileError, lineName, orFileError, shown } from "../file-error.ts";
import { rejectNul } from "../text.ts";
import { cellsOf, type CsvDialect, isEmptyCell, widthOf } from "./cells.ts";
import { Column, INFERRED_TYPES, NAMED_TYPES, type NamedType } from "./column-type.ts";
import { columnNames, detectDialect, rejectTitle, type SyntaxOptions, type TextRow } from "./header.ts";

const SHOWN_NAMES_MAX = 50;
/** Quotes, backslashes and control characters. Strictly decoded text has no unpaired surrogate. */
// oxlint-disable-next-line no-control-regex
const ESCAPED_IN_JSON = /["\\\0-\x1f]/;

export interface TableOptions extends SyntaxOptions {
  /** Without a header, rows become arrays, and columns are named by their numbers from 1. */
  readonly hasHeader: boolean;
  /** The user has confirmed where the header is. */
  readonly isHeaderCertain: boolean;
  /** `text` for all columns, or a list such as `zip:text,price:decimal-comma`. Other columns are inferred. */
  readonly types: string | null;
  /** Cells stay strings, which a schema converts. */
  readonly hasSchema: boolean;
  /** The caller continues after an invalid row, so a stray word among numbers fails only its own row. */
  readonly skipsInvalidRows?: boolean;
}

/** The input of a schema. */
export interface CellRow {
  /** Null without a header. The rows of a file share this array. */
  readonly names: readonly string[] | null;
  readonly cells: readonly string[];
}

export class CsvTable {
  /** Without a header: "1", "2" and so on. */
  readonly names: readonly string[];
  readonly dialect: CsvDialect;
  readonly #options: TableOptions;
  readonly #firstLine: number | null;
  readonly #columns: readonly Column[];
  /** The JSON before each cell, such as `,"name":`. */
  readonly #prefixes: readonly string[];

  /**
   * `first` is the header, or else the first row, and `below` are the next rows that are not blank. Throws if they
   * cannot be read without a guess. `storedTypes` is an earlier table's `typeLetters`, which then replace inference.
   */
  constructor(first: TextRow, below: readonly TextRow[], options: TableOptions, storedTypes: string | null = null) {
    const { hasHeader, isHeaderCertain, hasSchema } = options;
    this.#options = options;
    this.#firstLine = first.line;
    rejectNul(first.text.includes("\0"), first.line);
    if (hasHeader && !isHeaderCertain) rejectTitle(first, below, options);
    this.dialect = detectDialect(first, below, options);
    this.names = hasHeader
      ? columnNames(first, this.dialect)
      : cellsOf(first.text, this.dialect, first.line).map((_, at) => String(at + 1));
    this.#prefixes = this.names.map((name, at) => {
      const opening = at > 0 ? "," : hasHeader ? "{" : "[";
      return hasHeader ? `${opening}${JSON.stringify(name)}:` : opening;
    });
    const named = this.#namedTypes(options.types);
    this.#columns = this.names.map((name, at) => new Column(name, named(at), this.dialect.separator === ";"));
    if (options.types === "text") return;
    const rows = storedTypes === null ? this.#validRows(hasHeader ? below : [first, ...below]) : [];
    for (const [at, column] of this.#columns.entries()) {
      const cells = rows.map(({ line, cells: all }) => ({ line, text: all[at]! }));
      if (hasSchema) column.checkPoints(cells);
      else column.infer(cells, options.skipsInvalidRows === true);
      if (named(at) === null) column.type = INFERRED_TYPES.find((type) => type[0] === storedTypes?.[at]) ?? column.type;
    }
  }

  /** One letter for each column. */
  get typeLetters(): string {
    return this.#columns.reduce((letters, { type }) => letters + type[0]!, "");
  }

  /** The `types` option with which another reader converts any part of the rows so far as this one does. */
  get types(): string | null {
    const { types, hasSchema } = this.#options;
    if (hasSchema || types === "text") return types;
    const named = this.#columns.flatMap(({ type }, at) => {
      const name = type === "string" ? "text" : type === "integer" ? "number" : type;
      return name === "empty" ? [] : `${this.names[at]}:${name}`;
    });
    return named.join() || null;
  }

  /** Throws if no column has the name. `purpose` begins the message. */
  indexOf(name: string, purpose: string): number {
    const at = this.names.indexOf(name);
    if (at !== -1) return at;
    const some = this.names.slice(0, SHOWN_NAMES_MAX);
    const near = closest(name, some);
    const message = `${purpose} ${shown(name)} does not exist; the columns are ${some.map(shown).join(", ")}`;
    const fix = () => (near === undefined ? "name one of them" : `did you mean ${near}?`);
    throw new FileError("unknown-column", null, message, fix);
  }

  /** One cell for each column, or null for a blank row. Throws if the row does not fit. */
  cells({ line, text }: TextRow, quoted?: Set<number>): string[] | null {
    const cells = cellsOf(text, this.dialect, line, quoted);
    const { length } = this.names;
    if (cells.every(isEmptyCell)) return null;
    if (cells.length === length) return cells;
    if (cells.length > length && widthOf(cells) <= length) return cells.slice(0, length);
    const first = this.#firstLine === null ? "the first row" : lineName(this.#firstLine);
    const message = `${lineName(line)} has ${counted(cells.length, "cell")}, but ${first} has ${counted(length, "column")}`;
    const fix = () => "give every row all its cells, and quote those that contain the separator";
    throw new FileError("wrong-cell-count", line, message, fix);
  }

  /** Throws if a cell does not have its column's type. */
  json(cells: readonly string[], { line, text }: TextRow): string {
    // One test of the row costs much less than `JSON.stringify` for each of its strings.
    const isPlain = !ESCAPED_IN_JSON.test(text);
    let json = "";
    for (let at = 0; at < cells.length; at++)
      json += this.#prefixes[at]! + this.#columns[at]!.json(cells[at]!, line, isPlain);
    return json + (this.#options.hasHeader ? "}" : "]");
  }

  cellJson(column: number, cell: string, line: number | null): string {
    return this.#columns[column]!.json(cell, line);
  }

  /** A schema reads plain numbers only, so `1.249,5` becomes `1249.5` in a column that is named a number. */
  schemaRow(cells: readonly string[], line: number | null): CellRow {
    const texts = cells.map((cell, at) => {
      const column = this.#columns[at]!;
      const isNumber = (column.type === "number" || column.type === "decimal-comma") && !isEmptyCell(cell);
      return isNumber ? column.json(cell, line) : cell;
    });
    return { names: this.#options.hasHeader ? this.names : null, cells: texts };
  }

  /** An invalid row says nothing about the types. It fails when it is read. */
  #validRows(rows: readonly TextRow[]) {
    return rows.flatMap((row) => {
      const cells = orFileError(() => this.cells(row));
      return Array.isArray(cells) ? { line: row.line, cells } : [];
    });
  }

  #namedTypes(types: string | null): (column: number) => Column["type"] | null {
    if (types === "text") return () => "text";
    const named = new Map<number, NamedType>();
    // `infer` names the default. A column's name may contain commas and colons.
    const list = types === null || types === "infer" ? "" : types;
    const entries = [...list.matchAll(new RegExp(`(.+?):(${NAMED_TYPES.join("|")})(?:,|$)`, "gsy"))];
    if (entries.map(([all]) => all).join("") !== list) {
      const fix: FileError["fix"] = (spell) =>
        `specify ${spell("types", "text")}, or columns as in ${spell("types", "zip:text,price:number")}; ` +
        `the types are ${NAMED_TYPES.join(", ")}`;
      throw new FileError("column-type", null, `the column types ${shown(list)} are not valid`, fix);
    }
    for (const [, name, type] of entries) named.set(this.indexOf(name!.trim(), "the typed column"), type as NamedType);
    return (column) => (named.get(column) === "text" ? "string" : (named.get(column) ?? null));
  }
}
