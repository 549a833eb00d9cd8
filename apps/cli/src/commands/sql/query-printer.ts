/** Prints the rows of one query to standard output, and its notices to standard error. */
import { itemSlices, memberSlices } from "@vitrine/live-client";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { counted } from "@vitrine/core";
import { warn, write } from "../run-command.ts";
import { type TableColumn, TextTable } from "./text-table.ts";

/** The data of the event `columns`. */
export interface QueryHeader {
  readonly kind: "pull" | "stream" | "table";
  readonly columns: readonly { readonly name: string; readonly type: string; readonly is_key: boolean }[];
}

/** "lines" is for PRINT, whose only column is text that is already formatted. */
export type RowFormat = "table" | "json" | "lines";

/** A pull query's rows are held up to this size, so that the columns fit all of them. */
const HELD_CHARS_MAX = 1_000_000;
const NUMERIC = /^(?:INT|BIGINT|DOUBLE|DECIMAL)/;
/** A push query's later values are unknown, so its columns start at these widths. */
const PUSH_WIDTH_MIN = { number: 8, time: 0, text: 12 };
/** These notices only explain why there are no rows. The others report records or values that were lost. */
const ABOUT_EMPTY_RESULT = new Set(["started_at_latest", "empty_input", "filtered", "no_join_match", "window_open"]);
const TOMBSTONE = "<TOMBSTONE>";

/** A pseudo-terminal may report a width of 0. */
export const terminalWidth = (): number | null => (process.stdout.isTTY && process.stdout.columns) || null;

export class QueryPrinter {
  readonly #header: QueryHeader;
  readonly #format: RowFormat;
  readonly #signal: AbortSignal;
  readonly #table: TextTable;
  /** What precedes each value in a JSON object, such as `,"TOTAL":`. */
  readonly #memberHeads: readonly string[];
  /** The latest message for each reason. */
  readonly #notices = new Map<string, string>();
  readonly #shownNotices = new Map<string, string>();
  #held: string[][] = [];
  #heldChars = 0;
  #rowCount = 0;

  constructor(header: QueryHeader, format: RowFormat, signal: AbortSignal) {
    this.#header = header;
    this.#format = format;
    this.#signal = signal;
    this.#memberHeads = header.columns.map(({ name }, index) => `${index > 0 ? "," : ""}${JSON.stringify(name)}:`);
    const columns = header.columns.map(({ name, type }): TableColumn => {
      const kind = NUMERIC.test(type) ? "number" : /^(?:DATE|TIME)/.test(type) ? "time" : "text";
      return { name, kind, widthMin: this.#isPush ? PUSH_WIDTH_MIN[kind] : 0 };
    });
    this.#table = new TextTable(columns, terminalWidth());
    if (this.#isPush && process.stdout.isTTY) process.stderr.write("Press Ctrl-C to stop the query.\n");
  }

  get #isPush(): boolean {
    return this.#header.kind !== "pull";
  }

  /** `json` is the data of the event `rows`. Values stay JSON text, so that numbers keep every digit. */
  async rows(json: string): Promise<void> {
    const members = memberSlices(json, 0);
    const rows = itemSlices(members.get("rows")!, 0).map((row) => itemSlices(row, 0));
    const deleted = new Set(JSON.parse(members.get("deleted") ?? "[]") as number[]);
    this.#rowCount += rows.length;
    if (this.#format !== "table") {
      const lines = rows.map((row, at) =>
        this.#format === "json" ? this.#object(row, deleted.has(at)) : textOf(row[0]!),
      );
      return write(lines.map((line) => `${escapeText(line)}\n`).join(""), this.#signal);
    }
    for (const [at, row] of rows.entries()) this.#held.push(deleted.has(at) ? this.#tombstone(row) : row.map(textOf));
    this.#heldChars += json.length;
    if (this.#isPush || this.#heldChars > HELD_CHARS_MAX) await this.#flush();
  }

  notice({ reason, message }: { readonly reason: string; readonly message: string }): void {
    this.#notices.set(reason, message);
    // A count changes with every record, so only the first and the last are shown.
    if (this.#isPush && !this.#shownNotices.has(reason)) this.#showNotice(reason, message);
  }

  /** Also after an error or an interruption. */
  async end(isComplete: boolean): Promise<void> {
    const needsHeader = isComplete && this.#rowCount === 0 && this.#format === "table";
    if (!this.#signal.aborted && (this.#held.length > 0 || needsHeader)) await this.#flush();
    if (isComplete && this.#format === "table" && process.stdout.isTTY)
      await write(`(${counted(this.#rowCount, "row")})\n`, this.#signal);
    for (const [reason, message] of this.#notices) this.#showNotice(reason, message);
  }

  #flush(): Promise<void> {
    const text = this.#table.format(this.#held);
    this.#held = [];
    this.#heldChars = 0;
    return write(text, this.#signal);
  }

  #showNotice(reason: string, message: string): void {
    if (this.#shownNotices.get(reason) === message || (this.#rowCount > 0 && ABOUT_EMPTY_RESULT.has(reason))) return;
    this.#shownNotices.set(reason, message);
    warn(message);
  }

  #object(row: readonly string[], isDeleted: boolean): string {
    const members = this.#memberHeads.reduce((text, head, index) => text + head + row[index], "");
    return `{${members}${isDeleted ? ',"@deleted":true' : ""}}`;
  }

  #tombstone(row: readonly string[]): string[] {
    const cells = this.#header.columns.map(({ is_key }, index) => (is_key ? textOf(row[index]!) : TOMBSTONE));
    return this.#header.columns.every(({ is_key }) => is_key) ? cells.with(-1, `${cells.at(-1)} ${TOMBSTONE}`) : cells;
  }
}

function textOf(json: string): string {
  return json === "null" ? "NULL" : json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
