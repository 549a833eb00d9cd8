/**
 * CSV columns, and the conversion of a row to a JSON object. The JSON is built as text, so a column may be named
 * `__proto__`.
 */
import { isUtf8 } from "node:buffer";
import { httpProblem } from "@vitrine/api";
import { closest, counted } from "@vitrine/core";
import { MixedColumns } from "@vitrine/formats/csv";
import { throwProblem, rejectRequest } from "@vitrine/operations";
import { readAsWindows1252, rejectNotUtf8 } from "../not-utf8.ts";

export interface CsvRow {
  /** Decoded as latin1, one character per byte, so that invalid UTF-8 can be detected later. */
  readonly cells: readonly string[];
  /** The 1-based line on which the row starts. */
  readonly line: number;
}

export interface CsvRecord {
  /** Null if there is no key column or its cell is empty. */
  readonly key: Uint8Array | null;
  readonly value: Uint8Array;
}

/** `text`: every value is a string. `infer`: cells may also be numbers, booleans and null. */
export type CsvTypes = "text" | "infer";

interface ColumnOptions {
  readonly named: boolean;
  readonly key: string | null;
  readonly types: CsvTypes;
  readonly separator: string;
  /** Title rows above the header were skipped. */
  readonly hasTitles: boolean;
}

export class CsvColumns {
  /** Null without a header. */
  readonly names: readonly string[] | null;
  /** The `"name":` prefix of each column. Null without a header, in which case rows become arrays. */
  readonly #members: readonly string[] | null;
  /** The column count. Extra empty cells are ignored, because many programs end each row with a separator. */
  readonly count: number;
  readonly #firstLine: number;
  readonly #hasTitles: boolean;
  readonly #key: number;
  /** Null unless types are inferred. */
  readonly #mixed: MixedColumns | null;

  /**
   * `first` is the header, or the first data row if `named` is false. Fails with 422 for missing or duplicate names, or
   * an unknown key column.
   */
  constructor(first: CsvRow, options: ColumnOptions) {
    const names = options.named ? namesOf(first) : null;
    this.names = names;
    this.#members = names?.map((name) => `${JSON.stringify(name)}:`) ?? null;
    this.count = names?.length ?? first.cells.length;
    this.#firstLine = first.line;
    this.#key = options.key === null ? -1 : keyColumn(options.key, names ?? first.cells.map((_, i) => String(i + 1)));
    this.#mixed = options.types === "infer" ? new MixedColumns(options.separator) : null;
    this.#hasTitles = options.hasTitles;
  }

  get warning(): string | null {
    const mixed = this.#mixed?.describe(this.names) ?? null;
    const thousands = this.#mixed?.describeThousands(this.names) ?? null;
    const warnings = [
      this.#hasTitles && `line ${this.#firstLine} has the column names; the lines above it were skipped as a title`,
      mixed && `the CSV was written with ${mixed}; use types=text to store every cell as a string`,
      thousands &&
        `points were read as decimal points, but in a CSV with semicolons, ${thousands}; if so, save the file ` +
          "without thousands separators, or use types=text to store every cell as a string",
    ];
    return warnings.filter(Boolean).join(". Also, ") || null;
  }

  /** Fails with 422 for the wrong number of cells, and with 400 for invalid UTF-8. */
  record({ cells, line }: CsvRow): CsvRecord {
    if (
      cells.length !== this.count &&
      (cells.length < this.count || cells.slice(this.count).some((cell) => cell !== ""))
    )
      throwProblem(this.#wrongCount(cells.length, line));
    let json = "";
    let key: Uint8Array | null = null;
    for (let i = 0; i < this.count; i++) {
      const text = cellText(cells[i]!, line);
      if (i === this.#key && text !== "") key = Buffer.from(text);
      json += `${i === 0 ? "" : ","}${this.#members?.[i] ?? ""}${this.#mixed?.infer(text, i) ?? JSON.stringify(text)}`;
    }
    return { key, value: Buffer.from(this.#members === null ? `[${json}]` : `{${json}}`) };
  }

  #wrongCount(found: number, line: number) {
    const few = this.count === 1 ? "; if that line is a title, specify the header line with header_line=N" : "";
    return httpProblem({
      status: 422,
      slug: "wrong-cell-count",
      title: "Wrong number of CSV cells",
      detail: `line ${line} has ${counted(found, "cell")}, but line ${this.#firstLine} has ${counted(this.count, "column")}`,
      hint: `quote cells that contain the separator or a quote, and double the quotes inside them${few}`,
      extra: { line },
    });
  }
}

function namesOf({ cells, line }: CsvRow): string[] {
  const names = cells.map((cell) => cellText(cell, line).trim());
  const count = names.findLastIndex((name) => name !== "") + 1;
  // A single name followed by empty cells is probably a title, so those cells stay and fail the check.
  const named = count > 1 ? names.slice(0, count) : names;
  checkNames(named, line);
  return named;
}

function checkNames(names: readonly string[], line: number): void {
  const seen = new Map<string, number>();
  for (const [i, name] of names.entries()) {
    const before = seen.get(name);
    if (name !== "" && before === undefined) {
      seen.set(name, i);
      continue;
    }
    const detail =
      before === undefined
        ? `column ${i + 1} of line ${line} has no name`
        : `columns ${before + 1} and ${i + 1} of line ${line} are both named ${shown(name)}`;
    rejectRequest({
      status: 422,
      slug: "column-names",
      title: "Missing or duplicate column names",
      detail,
      hint:
        "give every column a unique name; if the names are on another line, set header_line=N; if there is no " +
        "header, send Content-Type: text/csv; header=absent",
      extra: { line },
    });
  }
}

function keyColumn(key: string, names: readonly string[]): number {
  const at = names.indexOf(key);
  if (at !== -1) return at;
  const some = names.slice(0, SHOWN_NAMES_MAX);
  const near = closest(
    key,
    some.filter((name) => name.length <= SHOWN_LENGTH_MAX),
  );
  return rejectRequest({
    status: 422,
    slug: "unknown-column",
    title: "Unknown column",
    detail: `key=${key.slice(0, SHOWN_LENGTH_MAX)} must name a CSV column; the columns are ${some.map(shown).join(", ")}`,
    hint: near && `did you mean ${near}?`,
  });
}

/** Limits on the column names that are echoed in error messages. */
const SHOWN_NAMES_MAX = 50;
const SHOWN_LENGTH_MAX = 100;

function shown(name: string): string {
  return JSON.stringify(name.slice(0, SHOWN_LENGTH_MAX));
}

function cellText(cell: string, line: number): string {
  // Fast path: ASCII is the same in latin1 and UTF-8.
  // oxlint-disable-next-line no-control-regex
  if (!/[^\0-\x7f]/.test(cell)) return cell;
  const bytes = Buffer.from(cell, "latin1");
  if (isUtf8(bytes)) return bytes.toString("utf8");
  return rejectNotUtf8(`line ${line} is not UTF-8; ${readAsWindows1252(bytes, 0)}`, { line });
}
