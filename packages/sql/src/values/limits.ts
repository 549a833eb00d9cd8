/** The limits of computed values. The manual states each. */
import { ValueError } from "../language/errors.ts";

/** In characters of a STRING or bytes of a BYTES value. */
export const LENGTH_MAX = 16_000_000;
/** Of an ARRAY or MAP. */
export const ITEMS_MAX = 1_000_000;

/** Call it before building a STRING or BYTES value. */
export function checkLength(length: number): void {
  if (length > LENGTH_MAX) throw new ValueError(`the result would have length ${length}; the limit is ${LENGTH_MAX}`);
}

/** Call it before building an ARRAY or MAP. */
export function checkItemCount(count: number): void {
  if (count > ITEMS_MAX) throw new ValueError(`the result would have ${count} elements; the limit is ${ITEMS_MAX}`);
}

export function joinWithinLimit(parts: readonly string[], separator: string): string {
  checkLength(parts.reduce((sum, part) => sum + part.length + separator.length, -separator.length));
  return parts.join(separator);
}
