/** Parses the ISO 8601 times of command options and init files. */
import { parseDateMs } from "@vitrine/http-api/parse-date";

/** Milliseconds since 1970, or null. A date alone is midnight UTC, and a time without a zone is local time. */
export function parseIsoTime(text: string): number | null {
  const ms = /^\d{4}-\d\d-\d\d(?:$|[T ]\d\d:)/.test(text) ? parseDateMs(text) : Number.NaN;
  return ms >= 0 ? ms : null;
}
