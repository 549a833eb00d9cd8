/** Values as rows of a CSV (RFC 4180) that spreadsheets open without running anything of it. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { isMembers, jsonOf } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";

export function headerRow(columns: readonly string[], separator: string): string {
  return columns.map((name) => cell(name, separator)).join(separator);
}

/** Throws where the value has what no column takes. */
export function valueRow(value: ConnectValue, columns: readonly string[], separator: string): string {
  if (!isMembers(value))
    throw new Error("only an object becomes a row of a CSV; use format=ndjson, or a converter that reads objects");
  const odd = Object.keys(value).find((name) => !columns.includes(name));
  if (odd !== undefined)
    throw new Error(`the field ${odd} is none of the columns ${columns.join(", ")}; name them all with csv.columns`);
  return columns.map((name) => cell(ownValue(value, name), separator)).join(separator);
}

function cell(value: ConnectValue | undefined, separator: string): string {
  if (value === undefined || value === null) return "";
  if (value instanceof Uint8Array) return quoted(harmless(Buffer.from(value).toString("base64")), separator);
  if (typeof value !== "string") return quoted(typeof value === "object" ? jsonOf(value) : String(value), separator);
  // An empty text is not the same as nothing.
  return value === "" ? '""' : quoted(harmless(value), separator);
}

/** Spreadsheets run what begins like a formula, whoever wrote it; behind an apostrophe it is a text. A number stays one. */
function harmless(text: string): string {
  return /^[=+\-@\t\r\n]/.test(text) && !/^[+-]?\d+(?:\.\d+)?$/.test(text) ? `'${text}` : text;
}

function quoted(text: string, separator: string): string {
  return text.includes(separator) || /["\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
