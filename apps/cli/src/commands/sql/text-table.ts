/** Lays out rows that arrive in batches. Cells are escaped, and never truncated. Pure. */
import { printable, widthOf, wrap } from "./text-width.ts";

export interface TableColumn {
  readonly name: string;
  /** Numbers are aligned to the right. Numbers and times are never wrapped, because the parts would look complete. */
  readonly kind: "number" | "time" | "text";
  /** Room for values that have not arrived yet. */
  readonly widthMin?: number;
}

const SEPARATOR = " | ";
/** If columns would have to be narrower than this, each value gets its own line. */
const WRAPPED_WIDTH_MIN = 12;
/** One long value must not pad every other row to its length. */
const PADDED_WIDTH_MAX = 200;

export class TextTable {
  readonly #columns: readonly TableColumn[];
  readonly #names: readonly string[];
  readonly #terminalWidth: number | null;
  /** The widest value of each column so far. */
  readonly #needed: number[];
  #header: string | null = null;

  /** Without a terminal, each row is one line and the header is printed once. */
  constructor(columns: readonly TableColumn[], terminalWidth: number | null) {
    this.#columns = columns;
    this.#names = columns.map(({ name }) => printable(name));
    this.#terminalWidth = terminalWidth;
    this.#needed = this.#names.map(widthOf);
  }

  /** The lines of these rows, after the header if it is new or a column has become wider. */
  format(batch: readonly (readonly string[])[]): string {
    const rows = batch.map((row) => row.map(printable));
    for (const row of rows)
      for (const [index, cell] of row.entries()) this.#needed[index] = Math.max(this.#needed[index]!, widthOf(cell));
    const widths = this.#widths();
    if (widths === null) {
      this.#header = null;
      return rows.map((row) => this.#vertical(row)).join("");
    }
    const header = `${this.#row(this.#names, widths)}${widths.map((width) => "-".repeat(width)).join("-+-")}\n`;
    const isRepeated = this.#header !== null && this.#terminalWidth !== null && header !== this.#header;
    const start = this.#header === null ? header : isRepeated ? `\n${header}` : "";
    this.#header = header;
    return start + rows.map((row) => this.#row(row, widths)).join("");
  }

  /** Null if the columns do not fit side by side. */
  #widths(): number[] | null {
    const preferred = this.#needed.map((width, index) => Math.max(width, this.#columns[index]!.widthMin ?? 0));
    if (this.#terminalWidth === null) return preferred.map((width) => Math.min(width, PADDED_WIDTH_MAX));
    const available = this.#terminalWidth - SEPARATOR.length * (preferred.length - 1);
    const fits = (widths: readonly number[]) => widths.reduce((sum, width) => sum + width, 0) <= available;
    if (fits(preferred)) return preferred;
    for (let limit = available; limit >= WRAPPED_WIDTH_MIN; limit--) {
      const widths = this.#needed.map((width, at) =>
        this.#columns[at]!.kind === "text" ? Math.min(width, limit) : width,
      );
      if (fits(widths)) return widths;
    }
    return null;
  }

  #row(cells: readonly string[], widths: readonly number[]): string {
    const wrapped = cells.map((cell, index) => (this.#terminalWidth === null ? [cell] : wrap(cell, widths[index]!)));
    const height = Math.max(...wrapped.map((lines) => lines.length));
    let text = "";
    for (let line = 0; line < height; line++) {
      const parts = wrapped.map((lines, index) => {
        const part = lines[line] ?? "";
        if (this.#columns[index]!.kind === "number") return padding(part, widths[index]!) + part;
        return index === cells.length - 1 ? part : part + padding(part, widths[index]!);
      });
      text += `${parts.join(SEPARATOR)}\n`;
    }
    return text;
  }

  #vertical(cells: readonly string[]): string {
    const width = Math.max(...this.#names.map(widthOf));
    const lines = this.#names.map((name, index) => `${name}${padding(name, width)}${SEPARATOR}${cells[index]}\n`);
    return `${lines.join("")}\n`;
  }
}

const padding = (text: string, width: number) => " ".repeat(Math.max(0, width - widthOf(text)));
