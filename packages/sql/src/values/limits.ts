/** The limits of computed values. The manual states each. */
import { LimitError } from "./limit-error.ts";
import { ELEMENT_SIZE } from "./size.ts";
import { spend } from "./work.ts";

/** In characters of a STRING or bytes of a BYTES value. */
export const LENGTH_MAX = 16_000_000;
/** The item limit of an ARRAY or MAP. */
export const ITEMS_MAX = 1_000_000;
/** The instructions of a pattern times the characters of the text. */
const SEARCH_STEPS_MAX = 200_000_000;

/** Call it before building a STRING or BYTES value. */
export function checkLength(length: number): void {
  if (length > LENGTH_MAX) throw new LimitError(`the result would have length ${length}; the limit is ${LENGTH_MAX}`);
  spend(length);
}

/** Call it before building an ARRAY or MAP. */
export function checkItemCount(count: number): void {
  if (count > ITEMS_MAX) throw new LimitError(`the result would have ${count} elements; the limit is ${ITEMS_MAX}`);
  spend(ELEMENT_SIZE * count);
}

/** Call it before each search of a regular expression, which cannot be interrupted. */
export function checkSearch(programSize: number, textLength: number): void {
  if (programSize * textLength > SEARCH_STEPS_MAX)
    throw new LimitError(`the pattern is too complex for a text of ${textLength} characters; shorten either of them`);
  spend(programSize * textLength);
}

export function joinWithinLimit(parts: readonly string[], separator: string): string {
  checkLength(parts.reduce((sum, part) => sum + part.length + separator.length, -separator.length));
  return parts.join(separator);
}
