/**
 * View state as flat strings in the query string: `?sort=-size&q=orders`. Each page reads its own parameters and uses
 * the default for an invalid value, so an edited URL never breaks a page.
 */
export type Search = Record<string, string>;

/** Parses a query string. The last value of a repeated name wins, and `ticket` is dropped. */
export function parseSearch(text: string): Search {
  return Object.fromEntries([...new URLSearchParams(text)].filter(([name]) => name !== "ticket"));
}

/** Keeps only non-empty strings. */
export function nonEmptyStrings(values: Readonly<Record<string, unknown>>): Search {
  return Object.fromEntries(
    Object.entries(values).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string" && entry[1] !== "",
    ),
  );
}

/** Omits empty and undefined values, so the default view has a clean URL. */
export function stringifySearch(search: Record<string, unknown>): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(search)) {
    if (value === true) params.set(name, "1");
    else if (typeof value === "number" || (typeof value === "string" && value !== "")) params.set(name, String(value));
  }
  const text = params.toString();
  return text === "" ? "" : `?${text}`;
}

export interface Sorting {
  readonly id: string;
  readonly desc: boolean;
}

/** `name` or `-size`; null when the column is not one of `columns`. */
export function parseSorting(text: string | undefined, columns: readonly string[]): Sorting | null {
  if (text === undefined) return null;
  const desc = text.startsWith("-");
  const id = desc ? text.slice(1) : text;
  return columns.includes(id) ? { id, desc } : null;
}

/** The inverse of `parseSorting`; undefined for the page's default order. */
export function stringifySorting(sorting: Sorting | null): string | undefined {
  return sorting === null ? undefined : `${sorting.desc ? "-" : ""}${sorting.id}`;
}

/** One of the allowed values, else the first of them. */
export function oneOf<const T extends string>(text: string | undefined, allowed: readonly [T, ...T[]]): T {
  return allowed.find((value) => value === text) ?? allowed[0];
}

/** Null unless the text is an integer within the bounds. */
export function parseInteger(text: string | undefined, bounds: { min: number; max: number }): number | null {
  if (text === undefined || !/^\d{1,16}$/.test(text)) return null;
  const value = Number(text);
  return value >= bounds.min && value <= bounds.max ? value : null;
}
