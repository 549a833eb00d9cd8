/**
 * A quoted CSV cell (RFC 4180). Spreadsheets evaluate text that begins like a formula, so such text gets a leading
 * apostrophe. A number stays unchanged.
 */
export function csvTextCell(text: string): string {
  const isFormula = /^[=+\-@\t\r\n]/.test(text) && !/^[+-]?\d+(?:\.\d+)?$/.test(text);
  return `"${isFormula ? "'" : ""}${text.replaceAll('"', '""')}"`;
}
