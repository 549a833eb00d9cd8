import { ownValue } from "@vitrine/core";
import { ExactNumber, parseWithNumbers } from "@vitrine/formats/json";

/** A record as input to a filter. Its key and value are decoded only if a term needs them. */
export interface FilterSource {
  readonly partition: number;
  readonly offset: number;
  /** Whether the key or the value was decoded with a schema, which writes a decimal as a string. */
  readonly isDecoded?: boolean;
  /** Null if the record has no key. */
  key(): string | null;
  /** Null for a tombstone. */
  value(): string | null;
  headers(): readonly (readonly [name: string, value: string | null])[];
}

/** The value at a path, or undefined if the path does not exist. */
export type FilterValue = unknown;

export class FilteredRecord {
  readonly #source: FilterSource;
  #lower: string | null = null;
  #key: { readonly json: FilterValue } | null = null;
  #value: { readonly json: FilterValue } | null = null;

  constructor(source: FilterSource) {
    this.#source = source;
  }

  get isDecoded(): boolean {
    return this.#source.isDecoded === true;
  }

  /** Case-insensitive search of the key, value and headers. `text` must be in lower case. */
  contains(text: string): boolean {
    this.#lower ??= this.#allText().toLowerCase();
    return this.#lower.includes(text);
  }

  /** If several headers have the name, the first is used. */
  at(field: FilterField, path: readonly (string | number)[]): FilterValue {
    switch (field) {
      case "partition":
      case "offset":
        return this.#source[field];
      case "headers": {
        const found = this.#source.headers().find(([name]) => name === path[0]);
        return found === undefined ? undefined : memberOf(path.length > 1 ? jsonOf(found[1]) : found[1], path.slice(1));
      }
      case "key":
        if (path.length === 0) return unquoteJson(this.#source.key());
        return memberOf((this.#key ??= { json: jsonOf(this.#source.key()) }).json, path);
      case "value":
        if (path.length === 0) return unquoteJson(this.#source.value());
        return memberOf((this.#value ??= { json: jsonOf(this.#source.value()) }).json, path);
    }
  }

  /** Joined with NUL, so that a match cannot span two parts. */
  #allText(): string {
    const headers = this.#source.headers().flatMap(([name, value]) => [name, value ?? ""]);
    return [...searchableForms(this.#source.key()), ...searchableForms(this.#source.value()), ...headers].join(
      "\u0000",
    );
  }
}

/** The text, and its unescaped form if it has JSON escapes, so that a search for Zoë also finds the escaped name. */
function searchableForms(text: string | null): readonly string[] {
  if (text === null) return [];
  if (!text.includes("\\")) return [text];
  return [text, text.replaceAll(/\\(?:u([\da-f]{4})|(["\\/]))/gi, unescaped)];
}

function unescaped(_escape: string, code: string | undefined, letter: string | undefined): string {
  return letter ?? String.fromCharCode(Number.parseInt(code!, 16));
}

export const FILTER_FIELDS = ["key", "value", "headers", "partition", "offset"] as const;
export type FilterField = (typeof FILTER_FIELDS)[number];

/** More digits, or a larger exponent, than a double holds. */
const LONG_NUMBER = /\d(?:\.?\d){15}|\de\+?\d{3}/i;

function jsonOf(text: string | null): FilterValue {
  if (text === null) return undefined;
  try {
    return LONG_NUMBER.test(text) ? parseWithNumbers(text, readNumber) : JSON.parse(text);
  } catch {
    return undefined;
  }
}

function readNumber(source: string, double: number): unknown {
  return LONG_NUMBER.test(source) ? new ExactNumber(source) : double;
}

/** A JSON string is compared without its quotes, as it is displayed. */
export function unquoteJson(text: string): string;
export function unquoteJson(text: string | null): string | null;
export function unquoteJson(text: string | null): string | null {
  const json = text?.startsWith('"') === true ? jsonOf(text) : null;
  return typeof json === "string" ? json : text;
}

/** Quotes a key or value for use in a filter, as in `key = "..."`. */
export function quoteOperand(text: string): string {
  return `"${unquoteJson(text)?.replaceAll(/["\\]/g, "\\$&")}"`;
}

function memberOf(json: FilterValue, path: readonly (string | number)[]): FilterValue {
  let found = json;
  for (const name of path) {
    if (typeof found !== "object" || found === null || found instanceof ExactNumber) return undefined;
    found = ownValue(found as Readonly<Record<string, unknown>>, String(name));
  }
  return found;
}
