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
  /** The stored part with one character per byte. Null if it is null or was decoded. */
  binary?(part: "key" | "value"): string | null;
  headers(): readonly (readonly [name: string, value: string | null])[];
}

/** The value at a path, or undefined if the path does not exist. */
export type FilterValue = unknown;

export class FilteredRecord {
  readonly #source: FilterSource;
  #lower: string[] | null = null;
  #asciiLower: string[] | null = null;
  #key: Members | null = null;
  #value: Members | null = null;

  constructor(source: FilterSource) {
    this.#source = source;
  }

  get isDecoded(): boolean {
    return this.#source.isDecoded === true;
  }

  /** Case-insensitive search of the key, value and headers. `text` must be in lower case. `isAscii` speeds it up. */
  contains(text: string, isAscii = false): boolean {
    for (const part of isAscii ? this.#asciiParts() : this.#decodedParts()) if (part.includes(text)) return true;
    return text === "";
  }

  /**
   * If several headers have the name, the first is used. Finding the digits that a double lacks costs more than
   * parsing, so a caller can tell by the rounded value whether it needs them.
   */
  at(field: FilterField, path: readonly (string | number)[], needsDigits: NeedsDigits = () => true): FilterValue {
    switch (field) {
      case "partition":
      case "offset":
        return this.#source[field];
      case "headers": {
        const found = this.#source.headers().find(([name]) => name === path[0]);
        if (found === undefined || path.length === 1) return found?.[1];
        return new Members(found[1]).at(path.slice(1), needsDigits);
      }
      case "key":
        if (path.length === 0) return unquoteJson(this.#source.key());
        return (this.#key ??= new Members(this.#source.key())).at(path, needsDigits);
      case "value":
        if (path.length === 0) return unquoteJson(this.#source.value());
        return (this.#value ??= new Members(this.#source.value())).at(path, needsDigits);
    }
  }

  #decodedParts(): string[] {
    return (this.#lower ??= this.#searchableParts(this.#source.key(), this.#source.value()));
  }

  #asciiParts(): string[] {
    return (this.#asciiLower ??= this.#searchableParts(asciiOf(this.#source, "key"), asciiOf(this.#source, "value")));
  }

  /** In lower case. A match cannot span two of them. */
  #searchableParts(key: string | null, value: string | null): string[] {
    const parts: string[] = [];
    addSearchableForms(parts, key);
    addSearchableForms(parts, value);
    for (const [name, text] of this.#source.headers()) parts.push(name.toLowerCase(), text?.toLowerCase() ?? "");
    return parts;
  }
}

/**
 * A text that contains the same ASCII as the part, in lower case too. Decoding other scripts and converting their case
 * takes most of a search's time, and their bytes are never ASCII. Only the Kelvin sign and İ become k and i.
 */
function asciiOf(source: FilterSource, part: "key" | "value"): string | null {
  const bytes = source.binary?.(part) ?? null;
  return bytes === null || bytes.includes("\xe2\x84\xaa") || bytes.includes("\xc4\xb0") ? source[part]() : bytes;
}

/** The text, and its unescaped form if it has JSON escapes, so that a search for Zoë also finds the escaped name. */
function addSearchableForms(parts: string[], text: string | null): void {
  if (text === null) return;
  parts.push(text.toLowerCase());
  if (text.includes("\\")) parts.push(text.replaceAll(/\\(?:u([\da-f]{4})|(["\\/]))/gi, unescaped).toLowerCase());
}

function unescaped(_escape: string, code: string | undefined, letter: string | undefined): string {
  return letter ?? String.fromCharCode(Number.parseInt(code!, 16));
}

export const FILTER_FIELDS = ["key", "value", "headers", "partition", "offset"] as const;
export type FilterField = (typeof FILTER_FIELDS)[number];

/** More digits, or a larger exponent, than a double holds. */
const LONG_NUMBER = /\d(?:\.?\d){15}|\de\+?\d{3}/i;

/** Takes a number, or an object or array, which may contain numbers. */
export type NeedsDigits = (rounded: number | object) => boolean;

/** The members of a JSON text. Other text has none. */
class Members {
  readonly #text: string | null;
  readonly #rounded: FilterValue;
  #exact: FilterValue;

  constructor(text: string | null) {
    this.#text = text;
    this.#rounded = jsonOf(text, JSON.parse);
  }

  at(path: readonly (string | number)[], needsDigits: NeedsDigits): FilterValue {
    const found = memberOf(this.#rounded, path);
    const hasNumbers = typeof found === "number" || (typeof found === "object" && found !== null);
    if (!hasNumbers || !needsDigits(found)) return found;
    this.#exact ??= LONG_NUMBER.test(this.#text!)
      ? (jsonOf(this.#text, (text) => parseWithNumbers(text, readNumber)) ?? false)
      : this.#rounded;
    return memberOf(this.#exact, path);
  }
}

function jsonOf(text: string | null, parse: (text: string) => unknown): FilterValue {
  if (text === null) return undefined;
  try {
    return parse(text);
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
  const json = text?.startsWith('"') === true ? jsonOf(text, JSON.parse) : null;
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
