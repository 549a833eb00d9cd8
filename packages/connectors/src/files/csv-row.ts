/** Formats values as CSV rows (RFC 4180) in which spreadsheets execute no formulas. */
import type { SchemaAndValue, ValueForms } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { exactValue, memberOf, wellFormed } from "../exact-bytes.ts";

export function headerRow(columns: readonly string[], separator: string): string {
  return columns.map((name) => textCell(name, separator)).join(separator);
}

/** Throws if the value is not an object, or has a field that is not a column. */
export function valueRow(
  data: SchemaAndValue,
  columns: readonly string[],
  separator: string,
  forms: ValueForms,
): string {
  const { value } = data;
  if (!isMembers(value))
    throw new Error(
      "a CSV row requires an object as the record value; use format=ndjson, or a converter that reads objects",
    );
  const unknown = Object.keys(value).find((name) => !columns.includes(name));
  if (unknown !== undefined)
    throw new Error(
      `the field ${unknown} is not one of the columns ${columns.join(", ")}; list all columns in csv.columns`,
    );
  return columns.map((name) => cell(memberOf(data, name), separator, forms)).join(separator);
}

function cell(data: SchemaAndValue, separator: string, forms: ValueForms): string {
  if (data.value === null) return "";
  if (typeof data.value === "string") return textCell(data.value, separator);
  const text = exactValue(data, forms);
  return quoted(typeof text === "string" ? text : escapeFormula(Buffer.from(text).toString("base64")), separator);
}

/** An empty string differs from null. */
function textCell(text: string, separator: string): string {
  return text === "" ? '""' : quoted(escapeFormula(wellFormed(text)), separator);
}

/** Prevents formula injection: after an apostrophe, spreadsheets treat a cell as text. Numbers are unchanged. */
function escapeFormula(text: string): string {
  return /^[=+\-@\t\r\n]/.test(text) && !/^[+-]?\d+(?:\.\d+)?$/.test(text) ? `'${text}` : text;
}

function quoted(text: string, separator: string): string {
  return text.includes(separator) || /["\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
