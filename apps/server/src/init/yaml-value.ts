/**
 * Typed access to a YAML or JSON document. Each value knows its position, and a value of the wrong type adds an error
 * and yields a placeholder, so that one pass finds every error. Scalars are read from their source text. Pure.
 */
import { closest } from "@vitrine/core";
import { type Alias, isAlias, isMap, isScalar, isSeq, LineCounter, type Node, parseDocument, visit } from "yaml";
import { blankJsonComments, containsComment } from "./json-comments.ts";

/** Aliases can make a small file expand without bound. */
const EXPANDED_SIZE_MAX = 64 * 1024 * 1024;
const VALUE_SIZE = 32;
const DEPTH_MAX = 200;
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/;
const COMMENT_IN_YAML =
  "// and /* start a comment only if the whole file is JSON; use # for a comment, or quote the text if it is data";

export class ExpansionError extends Error {}

interface Source {
  readonly errors: string[];
  readonly position: (offset: number) => string;
  readonly aliases: ReadonlyMap<Alias, Node | undefined>;
  expandedSize: number;
}

/** `name` is a file, or one position for a text whose lines would not help. Returns null after a syntax error. */
export function parseYaml(text: string, name: string | { readonly at: string }, errors: string[]): YamlValue | null {
  const lineCounter = new LineCounter();
  const document = parseDocument(blankJsonComments(text), { lineCounter, prettyErrors: false });
  const position = (offset: number) => {
    const { line, col } = lineCounter.linePos(offset);
    return typeof name === "string" ? `${name}:${line}:${col}` : name.at;
  };
  const problems = [...document.errors, ...document.warnings];
  for (const { pos, message, code } of problems)
    errors.push(`${position(pos[0])}: ${code === "MULTIPLE_DOCS" ? "only one YAML document is allowed" : message}`);
  if (problems.length > 0) return null;
  // Alias.resolve() searches the whole document on each call.
  const anchors = new Map<string, Node>();
  const aliases = new Map<Alias, Node | undefined>();
  visit(document, {
    Node(key, node, ancestors) {
      if (isScalar(node) && containsComment(node, key === "key", ancestors))
        errors.push(`${position(node.range![0])}: ${COMMENT_IN_YAML}`);
      if (isAlias(node)) aliases.set(node, anchors.get(node.source));
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
  });
  return new YamlValue({ errors, position, aliases, expandedSize: 0 }, document.contents, "", 0, 0);
}

export class YamlValue {
  readonly #source: Source;
  readonly #node: unknown;
  readonly #path: string;
  readonly #offset: number;
  readonly #depth: number;

  constructor(source: Source, node: unknown, path: string, offset: number, depth: number) {
    this.#source = source;
    this.#node = isAlias(node) ? source.aliases.get(node) : node;
    this.#path = path;
    this.#offset = offset;
    this.#depth = depth;
    if (isAlias(node) && this.#node === undefined) this.fail(`refers to the undefined anchor ${node.source}`);
    source.expandedSize += VALUE_SIZE + (isScalar(this.#node) ? (this.#node.source?.length ?? 0) : 0);
    if (depth > DEPTH_MAX || source.expandedSize > EXPANDED_SIZE_MAX)
      throw new ExpansionError(`${source.position(offset)}: the document is too large or too deeply nested`);
  }

  get at(): string {
    return `${this.#source.position(this.#offset)}: ${this.#path || "the document"}`;
  }

  /** How messages name the lines of a string. Only a literal block (`|`) keeps the lines of the file. */
  get lines(): { readonly prefix: string; readonly firstLine: number } {
    const node = this.#node;
    const isLiteral = isScalar(node) && node.type === "BLOCK_LITERAL";
    const header = isLiteral ? /^(.*:)(\d+):\d+$/.exec(this.#source.position(node.range![0])) : null;
    if (header === null) return { prefix: `${this.at}, line `, firstLine: 1 };
    return { prefix: header[1]!, firstLine: Number(header[2]) + 1 };
  }

  get isNull(): boolean {
    return this.#node === null || this.#node === undefined || (isScalar(this.#node) && this.#node.value === null);
  }

  get isString(): boolean {
    return isScalar(this.#node) && typeof this.#node.value === "string";
  }

  get isMapping(): boolean {
    return isMap(this.#node);
  }

  /** Ignores merge keys. */
  has(field: string): boolean {
    return isMap(this.#node) && this.#node.has(field);
  }

  fail(message: string): void {
    this.#source.errors.push(`${this.at}${/^[A-Z]/.test(message) ? ":" : ""} ${message}`);
  }

  /** A string, or a number or boolean exactly as written. */
  text(): string {
    const node = this.#node;
    if (isScalar(node) && typeof node.value === "string") {
      if (!node.value.isWellFormed()) this.fail("contains an unpaired surrogate, which UTF-8 cannot store");
      return node.value;
    }
    if (isScalar(node) && ["number", "boolean"].includes(typeof node.value)) return node.source!;
    this.fail("must be a string, a number or a boolean");
    return "";
  }

  integer(min: number, max: number): number {
    const text = isScalar(this.#node) ? (this.#node.source ?? "") : "";
    if (/^-?\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    this.fail(`must be an integer from ${min} to ${max}${text === "" ? "" : `, not ${text}`}`);
    return min;
  }

  oneOf(choices: readonly string[]): string {
    const text = this.text();
    if (!choices.includes(text.toUpperCase())) this.fail(`must be one of ${choices.join(", ")}, not ${text}`);
    return text.toUpperCase();
  }

  items(): YamlValue[] {
    if (isSeq(this.#node))
      return this.#node.items.map((item, index) => this.#child(item, `${this.#path}[${index}]`, item));
    if (!this.isNull) this.fail("must be a list");
    return [];
  }

  /** Applies merge keys (`<<: *defaults`). */
  entries(): Map<string, YamlValue> {
    const entries = new Map<string, YamlValue>();
    if (!isMap(this.#node)) {
      if (!this.isNull) this.fail("must be a mapping");
      return entries;
    }
    const own = new Set<string>();
    for (const { key, value } of this.#node.items) {
      if (isScalar(key) && key.type === "PLAIN" && key.source === "<<") {
        const merged = this.#child(value, this.#path, key);
        for (const one of isSeq(merged.#node) ? merged.items() : [merged])
          for (const [name, child] of one.entries()) if (!entries.has(name)) entries.set(name, child);
      } else {
        const name = this.#child(key, `a key in ${this.#path || "the document"}`, key).text();
        const child = this.#child(value, this.#path === "" ? name : `${this.#path}.${name}`, key);
        // The parser sees 1 and "1" as different keys.
        if (own.has(name)) child.fail("is given twice");
        own.add(name);
        entries.set(name, child);
      }
    }
    return entries;
  }

  /** A mapping with a fixed set of fields. */
  fields(required: readonly string[], optional: readonly string[]): Map<string, YamlValue> {
    const entries = this.entries();
    const known = [...required, ...optional];
    for (const [name, value] of entries)
      if (!known.includes(name)) {
        const nearest = closest(name, known);
        value.fail(`is not a known field; ${nearest ? `did you mean ${nearest}?` : `use ${known.join(", ")}`}`);
      }
    if (this.isMapping || this.isNull)
      for (const name of required) if (!entries.has(name)) this.fail(`needs the field ${name}`);
    return entries;
  }

  /** Compact JSON. Numbers keep their digits. */
  json(): string {
    const node = this.#node;
    if (this.isNull) return "null";
    if (isSeq(node)) return `[${Array.from(this.items(), (item) => item.json()).join()}]`;
    if (isMap(node))
      return `{${Array.from(this.entries(), ([name, value]) => `${JSON.stringify(name)}:${value.json()}`).join()}}`;
    if (isScalar(node) && typeof node.value === "boolean") return String(node.value);
    const text = this.text();
    if (this.isString) return JSON.stringify(text);
    if (text !== "" && !JSON_NUMBER.test(text))
      this.fail(`is ${text}, which is not a JSON number; quote it or write it as a plain decimal`);
    return text;
  }

  #child(node: unknown, path: string, locatedBy: unknown): YamlValue {
    const offset = (locatedBy as Node | null)?.range?.[0] ?? this.#offset;
    return new YamlValue(this.#source, node, path, offset, this.#depth + 1);
  }
}
