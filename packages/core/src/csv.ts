/** By their names in query parameters, command-line options and seed files. */
export const CSV_SEPARATORS: Readonly<Record<string, string>> = { comma: ",", semicolon: ";", tab: "\t", pipe: "|" };

/** The last line on which the column names of an upload may be. */
export const CSV_HEADER_LINE_MAX = 1_000;

/**
 * A quoted CSV cell (RFC 4180). Spreadsheets evaluate text that begins like a formula, so such text gets a leading
 * apostrophe. A number stays unchanged.
 */
export function csvTextCell(text: string): string {
  const isFormula = /^[=+\-@\t\r\n]/.test(text) && !/^[+-]?\d+(?:\.\d+)?$/.test(text);
  return `"${isFormula ? "'" : ""}${text.replaceAll('"', '""')}"`;
}
