/** Parses the ISO 8601 times of command options and init files. */

/** Milliseconds since 1970, or null. A date alone is midnight UTC, and a time without a zone is local time. */
export function parseIsoTime(text: string): number | null {
  const date = /^\d{4}-\d\d-\d\d(?=$|[T ]\d\d:)/.exec(text)?.[0];
  // Date.parse reads February 30 as a day in March.
  if (date === undefined || !new Date(date).toJSON()?.startsWith(date)) return null;
  const ms = Date.parse(text);
  return ms >= 0 ? ms : null;
}
