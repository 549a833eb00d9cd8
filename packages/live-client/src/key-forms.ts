/**
 * Remembers that `history()` found a filter's key only in another form, such as `"a"` for `a`, so that the calls that
 * continue the page select the same records (PC18).
 *
 * A program passes on nothing but a cursor, maybe through JSON to another client, so the mark is in the cursor: a zero
 * before its first partition, as in `01:42`. That is the same position for every parser and every release.
 */
import type { RecordFilter } from "./browser-types.ts";

/** The mark on a store's filter, which outlasts the store's cursors. Registered, because the stores are a bundle. */
export const ANY_KEY_FORM = Symbol.for("vitrine.anyKeyForm");

export function markCursor(cursor: string): string {
  return cursor.replace(/^0*(?=\d+:)/, "0");
}

/** Whether a call with this filter, at these cursors, matches every form of its key. */
export function matchesAnyKeyForm(filter: RecordFilter | undefined, cursors: Iterable<string | undefined>): boolean {
  if (filter?.key === undefined) return false;
  return ANY_KEY_FORM in filter || [...cursors].some((cursor) => /^0\d+:/.test(cursor ?? ""));
}
