/**
 * CSV columns, and the conversion of a row to a JSON object. The JSON is built as text, so a column may be named
 * `__proto__`.
 */
import { isUtf8 } from "node:buffer";
import { httpProblem } from "@vitrine/api";
import { closest } from "@vitrine/core";
import { refuse, rejectRequest } from "@vitrine/operations";
import { ENCODING_HINT, readAsWindows1252 } from "../not-utf8.ts";

export interface CsvRow {
  /** Each byte of the UTF-8 text as one character (latin1), so that what is not UTF-8 can be told. */
  readonly cells: readonly string[];
  /** In which the row begins, from 1. */
  readonly line: number;
}

export interface CsvRecord {
  /** null: no key column, or an empty cell in it. */
  readonly key: Uint8Array | null;
  readonly value: Uint8Array;
}

/** `text`: every value is a string. `infer`: numbers and booleans that lose nothing by it become JSON's. */
export type CsvTypes = "text" | "infer";

export class CsvColumns {
  /** Of each column `"name":`; null: the table has no names, and rows become arrays. */
  readonly #members: readonly string[] | null;
  /** Cells that have a column. Cells after them are nothing while they are empty: many programs end each row with a separator. */
  readonly #count: number;
  readonly #firstLine: number;
  readonly #key: number;
  readonly #types: CsvTypes;

  /** `first`: the row of names, or the first of the data where `named` is false. 422 for names that are missing or double, and an unknown key column. */
  constructor(first: CsvRow, options: { named: boolean; key: string | null; types: CsvTypes }) {
    const names = options.named ? namesOf(first) : null;
    this.#members = names?.map((name) => `${JSON.stringify(name)}:`) ?? null;
    this.#count = names?.length ?? first.cells.length;
    this.#firstLine = first.line;
    this.#key = options.key === null ? -1 : keyColumn(options.key, names ?? first.cells.map((_, i) => String(i + 1)));
    this.#types = options.types;
  }

  /** 422 for a row with another number of cells, 400 for one that is not UTF-8. */
  record({ cells, line }: CsvRow): CsvRecord {
    if (
      cells.length !== this.#count &&
      (cells.length < this.#count || cells.slice(this.#count).some((cell) => cell !== ""))
    )
      refuse(this.#wrongCount(cells.length, line));
    let json = "";
    let key: Uint8Array | null = null;
    for (let i = 0; i < this.#count; i++) {
      const text = cellText(cells[i]!, line);
      if (i === this.#key && text !== "") key = Buffer.from(text);
      json += `${i === 0 ? "" : ","}${this.#members?.[i] ?? ""}${this.#types === "infer" ? inferred(text) : JSON.stringify(text)}`;
    }
    return { key, value: Buffer.from(this.#members === null ? `[${json}]` : `{${json}}`) };
  }

  #wrongCount(found: number, line: number) {
    const few = this.#count === 1 ? "; if that line is a title, specify the header line with header_line=N" : "";
    return httpProblem({
      status: 422,
      slug: "wrong-cell-count",
      title: "Wrong number of CSV cells",
      detail: `line ${line} has ${found} ${found === 1 ? "cell" : "cells"}, but line ${this.#firstLine} has ${this.#count} ${this.#count === 1 ? "column" : "columns"}`,
      hint: `quote cells that contain the separator or a quote, and double the quotes inside them${few}`,
      extra: { line },
    });
  }
}

/** Blanks around a name are not part of it. */
function namesOf({ cells, line }: CsvRow): string[] {
  const names = cells.map((cell) => cellText(cell, line).trim());
  const count = names.findLastIndex((name) => name !== "") + 1;
  // One name alone, with nothing beside it, is rather a title.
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
    const fault =
      before === undefined
        ? `column ${i + 1} of line ${line} has no name`
        : `columns ${before + 1} and ${i + 1} of line ${line} are both named ${shown(name)}`;
    rejectRequest({
      status: 422,
      slug: "column-names",
      title: "Missing or duplicate column names",
      detail: fault,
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

/** What a file calls its columns goes into an answer only so far. */
const SHOWN_NAMES_MAX = 50;
const SHOWN_LENGTH_MAX = 100;

function shown(name: string): string {
  return JSON.stringify(name.slice(0, SHOWN_LENGTH_MAX));
}

function cellText(cell: string, line: number): string {
  // Bytes of ASCII are the same in UTF-8: most cells are done here.
  // oxlint-disable-next-line no-control-regex
  if (!/[^\0-\x7f]/.test(cell)) return cell;
  const bytes = Buffer.from(cell, "latin1");
  if (isUtf8(bytes)) return bytes.toString("utf8");
  return rejectRequest({
    status: 400,
    slug: "not-utf-8",
    title: "Not UTF-8",
    detail: `line ${line} is not UTF-8; ${readAsWindows1252(bytes, 0)}`,
    hint: ENCODING_HINT,
    extra: { line },
  });
}

/** JSON of a cell. A number is one only where its text comes back from it: 007, 1e5, 1.50 and what has too many digits stay text. */
function inferred(text: string): string {
  if (/^(?:true|false|TRUE|FALSE)$/.test(text)) return text.toLowerCase();
  return /^-?\d+(?:\.\d+)?$/.test(text) && String(Number(text)) === text ? text : JSON.stringify(text);
}
