import { ownValue } from "@vitrine/core";
import { ExactNumber, parseWithNumbers } from "@vitrine/formats/json";

/** A record as filters look at it: texts and JSON are made when the first term asks for them, and once. */
export interface FilterSource {
  readonly partition: number;
  readonly offset: number;
  /** Whether the key or the value was decoded with a schema, which writes a decimal as a string. */
  readonly isDecoded?: boolean;
  /** null: the record has none. */
  key(): string | null;
  /** null: a tombstone. */
  value(): string | null;
  headers(): readonly (readonly [name: string, value: string | null])[];
}

/** What a path leads to; undefined: nothing is there. */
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

  /** Whether key, value or a header holds a text, in small letters, whatever the record's. */
  contains(text: string): boolean {
    this.#lower ??= this.#allText().toLowerCase();
    return this.#lower.includes(text);
  }

  /** Of a header the first one of that name. */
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
        if (path.length === 0) return wholeText(this.#source.key());
        return memberOf((this.#key ??= { json: jsonOf(this.#source.key()) }).json, path);
      case "value":
        if (path.length === 0) return wholeText(this.#source.value());
        return memberOf((this.#value ??= { json: jsonOf(this.#source.value()) }).json, path);
    }
  }

  /** With a letter between them that nobody types, so that no text is found across two. */
  #allText(): string {
    const headers = this.#source.headers().flatMap(([name, value]) => [name, value ?? ""]);
    return [...asRead(this.#source.key()), ...asRead(this.#source.value()), ...headers].join("\u0000");
  }
}

/** Many programs write JSON with escapes, `Zo\u00eb` for Zoë: as it stands, and as people read it. */
function asRead(text: string | null): readonly string[] {
  if (text === null) return [];
  if (!text.includes("\\")) return [text];
  return [text, text.replaceAll(/\\(?:u([\da-f]{4})|(["\\/]))/gi, unescaped)];
}

function unescaped(_escape: string, code: string | undefined, letter: string | undefined): string {
  return letter ?? String.fromCharCode(Number.parseInt(code!, 16));
}

export const FILTER_FIELDS = ["key", "value", "headers", "partition", "offset"] as const;
export type FilterField = (typeof FILTER_FIELDS)[number];

/** More digits than a double keeps, or a larger power of ten. */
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

/** A text of JSON is compared without its quotes, as it is shown. */
export function wholeText(text: string): string;
export function wholeText(text: string | null): string | null;
export function wholeText(text: string | null): string | null {
  const json = text?.startsWith('"') === true ? jsonOf(text) : null;
  return typeof json === "string" ? json : text;
}

/** A key or a value as the word of a filter that finds it: `key = ` and this. */
export function quotedWord(text: string): string {
  return `"${wholeText(text)?.replaceAll(/["\\]/g, "\\$&")}"`;
}

function memberOf(json: FilterValue, path: readonly (string | number)[]): FilterValue {
  let found = json;
  for (const name of path) {
    if (typeof found !== "object" || found === null || found instanceof ExactNumber) return undefined;
    found = ownValue(found as Readonly<Record<string, unknown>>, String(name));
  }
  return found;
}
