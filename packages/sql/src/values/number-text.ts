/** Detects numbers in STRING values that are put in order, where '96.5' follows '150' (XE35), and dates too. */
import { dateTextWatcher } from "./date-text.ts";
import { DoubtfulValue, reportWithoutFailing } from "./reporting.ts";
import type { Value } from "./value.ts";

const NUMERAL_CHARS_MAX = 40;
/** Also as spreadsheets save them: `12,50`, `$1,200.00`, `1.200,50 €`, `7%`, and the negative `(7)` and `7-`. */
const NUMERAL =
  /^( *[-−+(]?[$€£]? ?(?=\.?\d)(?:\d{1,3}(?:(?:[,'\s]\d{3})+|(?:\.\d{3})+(?=,))|\d*))(?:[.,]\d+)?(e[-+]\d+)?\s*[$€£%]?[-)]?$/i;

/** Numerals with the same layout, such as postal codes, have the same order as text. Null if it is not a numeral. */
function layoutOf(value: Value): string | number | null {
  const parts = typeof value === "string" && value.length <= NUMERAL_CHARS_MAX ? NUMERAL.exec(value) : null;
  if (parts === null) return null;
  return /[-−(]/.test(parts[0]) || parts[2] !== undefined ? parts[0] : parts[1]!.length;
}

/** The function takes each value that is put in order. It reports once, at the first numeral with another layout. */
export function numberTextWatcher(
  report: (doubt: DoubtfulValue) => boolean = reportWithoutFailing,
): (value: Value) => void {
  let first: { readonly text: string; readonly layout: string | number } | null = null;
  let isReported = false;
  const watchDate = dateTextWatcher(report);
  return (value) => {
    watchDate(value);
    const layout = isReported || value === first?.text ? null : layoutOf(value);
    if (layout === null) return;
    first ??= { text: value as string, layout };
    if (layout === first.layout) return;
    const examples = `'${first.text}' and '${value as string}'`;
    const isPlain = !Number.isNaN(Number(first.text) + Number(value));
    const fix = isPlain
      ? "write CAST(x AS DOUBLE), declare the column with a numeric type, or upload a CSV file with types=infer"
      : "remove units and separators first, as in CAST(REPLACE(x, ',', '.') AS DOUBLE) for a decimal comma";
    const message =
      `Strings that hold numbers, such as ${examples}, were compared as text, where '9' is greater than '10'. ` +
      `To compare numbers, ${fix}.`;
    isReported = report(new DoubtfulValue("numbers_as_text", message));
  };
}

/** The result stays as it is. */
export function checkingNumberText<Result>(compare: (a: Value, b: Value) => Result): (a: Value, b: Value) => Result {
  const watch = numberTextWatcher();
  return (a, b) => {
    watch(a);
    watch(b);
    return compare(a, b);
  };
}
