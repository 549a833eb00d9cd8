/** Formats text for a terminal. Names and records are untrusted, so control characters are escaped. Pure. */

/** Control characters except tab, and the characters that reorder or break a line. */
const UNSAFE = /[[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]--\t]/gv;

const hex = (character: string, digits: number) => character.charCodeAt(0).toString(16).padStart(digits, "0");

/** Inside a JSON string the escapes are valid JSON, so this does not change the meaning of one line of JSON. */
export function escapeText(text: string): string {
  return text.replace(UNSAFE, (found) => (found === "\n" ? "\\n" : found === "\r" ? "\\r" : `\\u${hex(found, 4)}`));
}

/** For bytes that are not text. */
export function escapeBytes(bytes: Buffer): string {
  return bytes.toString("latin1").replace(/[^ -~]/g, (found) => `\\x${hex(found, 2)}`);
}

export type Cell = string | number | null;

/** Aligns columns with spaces. A missing value is shown as "-", so that every row has all its fields. */
export function table(rows: readonly (readonly Cell[])[]): string {
  const texts = rows.map((row) => row.map((cell) => escapeText(String(cell ?? "")).replaceAll("\t", "\\t") || "-"));
  const widths = (texts[0] ?? []).map((_, at) => texts.reduce((most, row) => Math.max(most, row[at]!.length), 0));
  const line = (row: readonly string[]) => row.map((cell, at) => cell.padEnd(widths[at]!)).join("  ");
  return texts.map((row) => line(row).trimEnd()).join("\n");
}
