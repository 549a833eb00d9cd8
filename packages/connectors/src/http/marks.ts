/** Orders the values of the offset field of a list: ids, times or sortable strings (IO30). */
import { epochNanosOf } from "../time-text.ts";

export type Mark = number | bigint | string;

/** A mark, parsed once for the many comparisons of a sort. */
export interface SortKey {
  readonly text: string;
  readonly kind: "number" | "time" | "text";
  /** For a number or a time, scaled to an integer. */
  readonly magnitude: bigint;
}

const FRACTION_DIGITS = 40;
const NUMERIC = new Intl.Collator("en", { numeric: true });

export function sortKeyOf(mark: Mark): SortKey {
  const text = String(mark);
  const plain = typeof mark === "number" && text.includes("e") ? plainDigits(mark) : text;
  const [, whole, fraction = ""] = /^(-?\d{1,400})(?:\.(\d{1,40}))?$/.exec(plain) ?? [];
  if (whole !== undefined)
    return { text, kind: "number", magnitude: BigInt(whole + fraction.padEnd(FRACTION_DIGITS, "0")) };
  const nanos = epochNanosOf(text);
  return nanos === null ? { text, kind: "text", magnitude: 0n } : { text, kind: "time", magnitude: nanos };
}

function plainDigits(number: number): string {
  return Math.abs(number) < 1 ? number.toFixed(FRACTION_DIGITS) : BigInt(number).toString();
}

export function compareKeys(a: SortKey, b: SortKey): number {
  if (a.kind === b.kind && a.kind !== "text") return order(a.magnitude, b.magnitude);
  // "order-9" precedes "order-10". Strings of one length may be hexadecimal or base 32, which sort as they are.
  const isCounter = a.text.length !== b.text.length && withoutDigits(a.text) === withoutDigits(b.text);
  const isFraction = /:\d\d[.,]\d/.test(a.text);
  return (isCounter && !isFraction ? NUMERIC.compare(a.text, b.text) : 0) || order(a.text, b.text);
}

const order = <Value extends bigint | string>(a: Value, b: Value) => (a < b ? -1 : Number(a > b));
const withoutDigits = (text: string) => text.replaceAll(/\d+/g, "0");

/** Whether several items may share it. Numbers count if they look like seconds or milliseconds since 1970. */
export function isTime({ kind, text }: SortKey): boolean {
  return kind === "time" || (kind === "number" && /^(?:\d{10}|\d{13})(?:\.|$)/.test(text));
}

/** Why sorting by such a mark would skip items, or null. */
export function markError({ kind, text }: SortKey): string | null {
  if (kind !== "text") return null;
  if (/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i.test(text)) return "a random UUID";
  const isDate =
    /^\d\d?[/.-]\d\d?[/.-]\d{4}\b/.test(text) ||
    (/\b(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[ ,-]/i.test(text) && /\b\d{4}\b/.test(text));
  return isDate ? "a date that is neither ISO 8601 nor RFC 1123" : null;
}
