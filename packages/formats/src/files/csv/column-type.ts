/** Gives a whole CSV column one type, and converts its cells to JSON (RF7 to RF9). */
import { FileError, lineName, type OptionSpelling, shown } from "../file-error.ts";
import {
  booleanJson,
  hasLeadingZero,
  numberJson,
  PLAIN_INTEGER,
  PLAIN_NUMBER,
  resemblesCode,
  withoutSymbol,
} from "./numbers.ts";

/** The types that a user can name. */
export const NAMED_TYPES = ["text", "number", "decimal-comma", "boolean"] as const;
export type NamedType = (typeof NAMED_TYPES)[number];

/** `integer` may still get either decimal mark, and `empty` any type. Offsets store the first letters. */
export const INFERRED_TYPES = ["string", "number", "decimal-comma", "boolean", "integer", "empty"] as const;
export type InferredType = (typeof INFERRED_TYPES)[number];

export interface Cell {
  readonly line: number | null;
  readonly text: string;
}

/** What people put among numbers: `n/a`, `Total`, `#DIV/0!`, `(85.25)`, `$5` or `ca. 12`. Not a code such as `12a`. */
const REMARK = /^(?:\P{Nd}*|#.*[!?]|[-−(<>~≈]?\p{Sc}?\s?-?\p{Nd}[\p{Nd}\s.,．]*[-)%\p{Sc}]?|\p{Ll}+\.? [\d.,]+)$/u;

const isNumber = (text: string) =>
  PLAIN_NUMBER.test(text) || (numberJson(text, "point") ?? numberJson(text, "comma")) !== null;

export class Column {
  /** `text` keeps an empty cell as a string, and every other type makes it null. */
  type: "text" | InferredType;
  readonly #name: string;
  readonly #isNamed: boolean;
  /** Spreadsheets separate cells with semicolons where the comma is the decimal mark, and points group digits. */
  readonly #hasSemicolons: boolean;

  constructor(name: string, named: Column["type"] | null, hasSemicolons: boolean) {
    this.#name = name;
    this.type = named ?? "empty";
    this.#isNamed = named !== null;
    this.#hasSemicolons = hasSemicolons;
  }

  /** Sets the type that fits all these cells. Throws if that would be a guess. */
  infer(cells: readonly Cell[], allowsRemarks: boolean): void {
    if (!this.#isNamed) this.type = this.#typeOf(cells, allowsRemarks);
  }

  /** For a schema, which takes `1.249` as a fraction if its field is a number. Throws if it may be 1249. */
  checkPoints(cells: readonly Cell[]): void {
    if (this.#isNamed || !this.#hasSemicolons) return;
    const marked = cells.filter(({ text }) => !/^\s*-?\d*\s*$/.test(text));
    if (marked.length > 0 && marked.every(({ text }) => /^\s*-?[1-9]\d{0,2}\.\d{3}\s*$/.test(text)))
      throw this.#ambiguous(marked[0]!);
  }

  /** Throws if the cell does not have the column's type. `isPlain`: JSON needs no escape for any of its characters. */
  json(cell: string, line: number | null, isPlain = false): string {
    const { type } = this;
    if (type === "string" && cell === "") return "null";
    if (type === "text" || type === "string") return isPlain ? `"${cell}"` : JSON.stringify(cell);
    if (type === "number" ? PLAIN_NUMBER.test(cell) : type === "integer" && PLAIN_INTEGER.test(cell)) return cell;
    const text = cell.trim();
    if (text === "") return "null";
    if (type === "empty" || type === "integer") {
      const found = this.#typeOf([{ line, text }]);
      if (type === "integer" && (found === "string" || found === "boolean")) throw this.#mismatch({ line, text });
      this.type = found;
      if (found !== "integer") return this.json(cell, line);
    }
    const json =
      type === "boolean"
        ? booleanJson(text)
        : numberJson(this.#isNamed ? withoutSymbol(text) : text, type === "decimal-comma" ? "comma" : "point");
    if (json === null || (!this.#isNamed && hasLeadingZero(text))) throw this.#mismatch({ line, text });
    return json;
  }

  #typeOf(cells: readonly Cell[], allowsRemarks = false): InferredType {
    const numbers: Cell[] = [];
    const remarks = new Map<string, Cell>();
    for (const cell of cells) {
      if (PLAIN_NUMBER.test(cell.text)) {
        numbers.push(cell);
        continue;
      }
      const { line } = cell;
      const text = cell.text.trim();
      if (text === "") continue;
      if (hasLeadingZero(text)) return "string";
      if (isNumber(text)) numbers.push({ line, text });
      else if (!REMARK.test(text)) return "string";
      else if (!remarks.has(text)) remarks.set(text, { line, text });
    }
    const [remark] = remarks.values();
    if (numbers.length === 0 && remark === undefined) return "empty";
    // As text, $9.50 would sort above $120, but as a number it would lose its currency.
    if (remark !== undefined && [...remarks.keys()].every((text) => isNumber(withoutSymbol(text))))
      throw this.#ambiguous(remark);
    if (numbers.length === 0)
      return [...remarks.keys()].every((text) => booleanJson(text) !== null) ? "boolean" : "string";
    // A few numbers among many different words are text too.
    if (numbers.length <= remarks.size) return "string";
    const type = this.#notationOf(numbers);
    // As text, the prices around one `n/a` would sort 9.5 above 120.
    if (remark !== undefined && type !== "string" && !allowsRemarks) throw this.#mismatch(remark, type);
    return type;
  }

  #notationOf(numbers: readonly Cell[]): InferredType {
    const marked = numbers.filter(({ text }) => /[.,]|[eE][+-]/.test(text));
    if (marked.length === 0)
      return numbers.some(({ text }) => !PLAIN_INTEGER.test(text) && resemblesCode(text)) ? "string" : "integer";
    const notPoint = marked.find(({ text }) => !PLAIN_NUMBER.test(text) && numberJson(text, "point") === null);
    const notComma = marked.find(({ text }) => numberJson(text, "comma") === null);
    const withPoint = marked.some(({ text }) => text.includes("."));
    const withComma = marked.find(({ text }) => text.includes(","));
    if (notPoint === undefined) {
      // In `1.249` and `1,249`, the mark may be decimal or may group digits. One cell such as `9.5` settles that.
      const isSettled = notComma !== undefined && withPoint;
      const isUnclear = withPoint ? this.#hasSemicolons : withComma !== undefined;
      if (isSettled || !isUnclear) return "number";
      throw this.#ambiguous(withComma ?? marked[0]!);
    }
    // IP addresses and versions such as 1.100.200 have several points, but no comma.
    if (withComma === undefined && (!this.#hasSemicolons || notComma !== undefined)) return "string";
    // Without semicolons, `1,2` may be a list.
    if (notComma === undefined && withComma !== undefined && this.#hasSemicolons) return "decimal-comma";
    throw this.#ambiguous(notPoint);
  }

  #ambiguous({ line, text }: Cell): FileError {
    const fix = (spell: OptionSpelling) =>
      [
        ...(["point", "comma"] as const).flatMap((mark) => {
          const json = numberJson(withoutSymbol(text.trim()), mark);
          return json === null
            ? []
            : `${this.#spelled(spell, mark === "point" ? "number" : "decimal-comma")} for ${json}`;
        }),
        `${this.#spelled(spell, "text")} for strings`,
      ].join(", or ");
    const message = `${shown(text)} in column ${shown(this.#name)} of ${lineName(line)} is ambiguous`;
    return new FileError("column-type", line, message, (spell) => `specify ${fix(spell)}`);
  }

  #mismatch({ line, text }: Cell, type = this.type): FileError {
    const kind =
      type === "boolean" ? "booleans" : type === "decimal-comma" ? "numbers with a decimal comma" : "numbers";
    return new FileError(
      "column-type",
      line,
      `column ${shown(this.#name)} has ${kind}, but ${lineName(line)} has ${shown(text)}`,
      // Joined files repeat their header, which `text` would import as a row.
      (spell) =>
        text === this.#name
          ? "remove that line, which repeats the column names"
          : `correct or empty that cell, or read the column as strings with ${this.#spelled(spell, "text")}`,
    );
  }

  #spelled(spell: OptionSpelling, type: NamedType): string {
    return spell("types", `${this.#name.slice(0, 100)}:${type}`);
  }
}
