/** Like `Date.parse`, but NaN for an ISO date that does not exist, which `Date.parse` moves into the next month. */
export function parseDateMs(text: string): number {
  const date = /^\d{4}-\d\d-\d\d/.exec(text)?.[0];
  if (date !== undefined && !new Date(date).toJSON()?.startsWith(date)) return Number.NaN;
  return Date.parse(text);
}
