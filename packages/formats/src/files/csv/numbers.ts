/** Reads the numbers in CSV cells as JSON text, which keeps all their digits (RF7). */

/** Cells that are their own JSON, which most numbers are. */
export const PLAIN_INTEGER = /^-?(?:0|[1-9]\d{0,17})$/;
export const PLAIN_NUMBER = /^-?(?:0|[1-9]\d{0,17})(?:\.\d+)?$/;

/** A plain space does not group digits, because phone numbers have those too. */
const SPACES = "\u00a0\u202f'’";

const notation = (decimal: string, group: string) =>
  new RegExp(
    `^(?:\\+|([-−]))?(?=[${decimal}]?\\d)(\\d*|[1-9]\\d{0,2}(?:[${group}${SPACES}]\\d{3})+)` +
      `(?:[${decimal}](\\d+))?([eE][+-]?\\d{1,3})?$`,
  );

const NOTATIONS = { point: notation(".", ","), comma: notation(",", ".") };

/** `1,249.50` with a decimal point and `1.249,50` with a decimal comma are both 1249.50. Null if it is no number. */
export function numberJson(trimmed: string, decimal: keyof typeof NOTATIONS): string | null {
  const parts = NOTATIONS[decimal].exec(trimmed);
  if (parts === null) return null;
  const [, minus, whole = "", fraction, exponent = ""] = parts;
  const digits = whole.replaceAll(/^0+|\D/g, "") || "0";
  const json = `${minus === undefined ? "" : "-"}${digits}${fraction === undefined ? "" : `.${fraction}`}${exponent}`;
  return exponent === "" || Number.isFinite(Number(json)) ? json : null;
}

/** `$5`, `12,50 €` and `7%` without their symbol. */
export const withoutSymbol = (trimmed: string) => trimmed.replace(/\s?[\p{Sc}%]\s?/u, "");

/** An identifier such as `007`, which a number would change. */
export const hasLeadingZero = (trimmed: string) => /^[-+−]?0\d/.test(trimmed);

/** More likely a code than an amount: the phone number +4930123, the hash 12e345, or an integer beyond 64 bits. */
export function resemblesCode(trimmed: string): boolean {
  if (/^(?:\+\d+|-?\d+[eE]\d+)$/.test(trimmed)) return true;
  return /^-?\d{19,}$/.test(trimmed) && (trimmed.length > 20 || BigInt.asIntN(64, BigInt(trimmed)) !== BigInt(trimmed));
}

export function booleanJson(trimmed: string): string | null {
  return /^(?:true|false)$/i.test(trimmed) ? trimmed.toLowerCase() : null;
}

/** The JSON of a single cell, where a schema allows any type. */
export function inferredCellJson(cell: string): string {
  if (cell === "") return "null";
  const text = cell.trim();
  const isPlain = /^[-+\d.eE]+$/.test(text) && !hasLeadingZero(text) && !resemblesCode(text);
  return booleanJson(text) ?? (isPlain ? numberJson(text, "point") : null) ?? JSON.stringify(cell);
}
