/**
 * The record filter language (FL1 to FL5): `alice`, `"two words"`, `value.total > 100 and not headers.region = eu`. A
 * filter is parsed once into a predicate, which cannot loop, call functions or access anything but the record.
 */
import { ownValue } from "@vitrine/core";
import { compareDecimals } from "@vitrine/formats/decimal";
import { ExactNumber } from "@vitrine/formats/json";
import {
  FILTER_FIELDS,
  type FilteredRecord,
  type FilterField,
  type FilterValue,
  type NeedsDigits,
} from "./filtered-record.ts";
import {
  type FilterError,
  type FilterOperator,
  type FilterToken,
  tokenizeFilter,
  isWord,
  logicOf,
  TEXT_OPERATORS,
  unknownOperator,
} from "./filter-tokens.ts";

export interface RecordFilter {
  (record: FilteredRecord): boolean;
  /** A search text, in lower case, that every matching record contains. */
  readonly requiredText?: string | undefined;
}

export const FILTER_CHARS_MAX = 2_000;
const DEPTH_MAX = 50;

type TextOperator = (typeof TEXT_OPERATORS)[number];
type Comparison = FilterOperator | TextOperator | "exists";

/** Operators of other query languages. Searching for them as text would silently match nothing. */
const FOREIGN_SYMBOL = /^[&|~^]+$/;
const FOREIGN_AFTER_MEMBER = /^(?:i?like|between|regexp?|eq|ne|[gl][te])$/i;
const FOREIGN_AFTER_NUMBER = /^(?:[-+*/%,;]+|xor)$/i;

/** Returns the predicate, or the first syntax error. An empty filter matches all records. */
export function parseRecordFilter(text: string): { readonly ok: true; readonly matches: RecordFilter } | FilterError {
  if (text.length > FILTER_CHARS_MAX)
    return { ok: false, at: FILTER_CHARS_MAX, detail: `a filter can have at most ${FILTER_CHARS_MAX} characters` };
  const tokens = tokenizeFilter(text);
  return "ok" in tokens ? tokens : new FilterParser(tokens, text.length).parse();
}

class FilterParser {
  readonly #tokens: readonly FilterToken[];
  readonly #end: number;
  #next = 0;
  #depth = 0;
  #error: FilterError | null = null;

  constructor(tokens: readonly FilterToken[], end: number) {
    this.#tokens = tokens;
    this.#end = end;
  }

  parse(): { readonly ok: true; readonly matches: RecordFilter } | FilterError {
    if (this.#tokens.length === 0) return { ok: true, matches: () => true };
    const matches = this.#parseOr();
    const left = this.#tokens[this.#next];
    if (left !== undefined) this.#fail(`unexpected ${left.text}`, left.at);
    return this.#error ?? { ok: true, matches };
  }

  #parseOr(): RecordFilter {
    const terms = [this.#parseAnd()];
    while (this.#takeLogic("or")) terms.push(this.#parseAnd());
    return terms.length === 1 ? terms[0]! : (record) => terms.some((term) => term(record));
  }

  /** `and` is optional between terms. */
  #parseAnd(): RecordFilter {
    const terms = [this.#parseTerm()];
    while (this.#error === null && (this.#takeLogic("and") || this.#beginsTerm())) terms.push(this.#parseTerm());
    if (terms.length === 1) return terms[0]!;
    const { requiredText } = terms.find((term) => term.requiredText !== undefined) ?? {};
    return Object.assign((record: FilteredRecord) => terms.every((term) => term(record)), { requiredText });
  }

  #beginsTerm(): boolean {
    const token = this.#tokens[this.#next];
    return token !== undefined && token.kind !== "close" && token.kind !== "operator" && logicOf(token) !== "or";
  }

  #parseTerm(): RecordFilter {
    if (this.#takeLogic("not")) {
      const term = this.#nested(() => this.#parseTerm());
      return (record) => !term(record);
    }
    const token = this.#tokens[this.#next];
    if (token === undefined) return this.#fail("unexpected end of filter", this.#end);
    this.#next++;
    if (token.kind === "open") {
      const inner = this.#nested(() => this.#parseOr());
      if (this.#tokens[this.#next]?.kind === "close") this.#next++;
      else this.#fail("missing closing parenthesis", token.at);
      return inner;
    }
    if (token.kind !== "word" || logicOf(token) !== null)
      return this.#fail(`expected a field or search text before ${token.text}`, token.at);
    const comparison = token.isQuoted ? null : this.#takeComparison();
    if (comparison === null) {
      if (!token.isQuoted) this.#checkText(token);
      const text = token.text.toLowerCase();
      const isAscii = /^\p{ASCII}*$/u.test(text);
      return Object.assign((record: FilteredRecord) => record.contains(text, isAscii), { requiredText: text });
    }
    return this.#comparison(token, comparison);
  }

  /** Rejects an unquoted word only where it cannot be a search text: `key.pem` and `value in stock` can. */
  #checkText({ text, at }: FilterToken): void {
    if (FOREIGN_SYMBOL.test(text)) this.#fail(unknownOperator(text), at);
    const target = parsePath(text);
    const [next, after] = [this.#tokens[this.#next], this.#tokens[this.#next + 1]];
    if (target === null || next === undefined) return;
    const isList = isWord(next, "in") && after?.kind === "open";
    const isPattern = isWord(next, "like") && after?.kind === "word" && after.isQuoted && after.text.includes("%");
    if (isList || isPattern) this.#fail(unknownOperator(next.text), next.at);
    if (target.path.length === 0) return;
    const isNullTest = isWord(after, "null") || (isWord(after, "not") && isWord(this.#tokens[this.#next + 2], "null"));
    this.#rejectNext(isNullTest ? /^is$/i : FOREIGN_AFTER_MEMBER);
    const isCall = next.kind === "open" && next.at === at + text.length;
    if (isCall || (isWord(next, "not") && TEXT_OPERATORS.some((known) => isWord(after, known))))
      this.#fail(`${text} needs a comparison, such as = 1, contains x or exists; quote it to search for the text`, at);
  }

  /** Any word is a valid literal, except a number followed by an arithmetic operator or a list separator. */
  #checkOperand({ text, at }: FilterToken): void {
    if (isDecimal(text)) this.#rejectNext(FOREIGN_AFTER_NUMBER);
    else if (/^\d+[,;]$/.test(text) && this.#tokens[this.#next + 1]?.kind === "operator")
      this.#fail(`${text} ends with a separator; join conditions with and, or quote the text`, at);
  }

  #rejectNext(foreign: RegExp): void {
    const next = this.#tokens[this.#next];
    if (next?.kind === "word" && !next.isQuoted && foreign.test(next.text))
      this.#fail(unknownOperator(next.text), next.at);
  }

  #nested(read: () => RecordFilter): RecordFilter {
    if (++this.#depth > DEPTH_MAX) return this.#fail("parentheses are nested too deeply", this.#end);
    const filter = read();
    this.#depth--;
    return filter;
  }

  #takeComparison(): Comparison | null {
    const token = this.#tokens[this.#next];
    if (token?.kind === "operator") {
      this.#next++;
      return token.text;
    }
    const textOperator = [...TEXT_OPERATORS, "exists" as const].find((known) => isWord(token, known));
    if (textOperator !== undefined) this.#next++;
    return textOperator ?? null;
  }

  #comparison(token: FilterToken, comparison: Comparison): RecordFilter {
    const target = parsePath(token.text);
    if (target === null)
      return this.#fail(
        `unknown field "${token.text}"; use ${FILTER_FIELDS.join(", ")} or headers.NAME. ` +
          `If the JSON value has a field named ${token.text}, use value.${token.text}`,
        token.at,
      );
    const { field, path } = target;
    if (comparison === "exists") return (record) => (record.at(field, path, () => false) ?? null) !== null;
    const operand = this.#tokens[this.#next];
    if (operand?.kind !== "word") return this.#fail(`expected a value to compare ${token.text} with`, this.#end);
    this.#next++;
    const isText = TEXT_OPERATORS.some((known) => known === comparison);
    if (!operand.isQuoted && !isText) this.#checkOperand(operand);
    const double = !operand.isQuoted && isDecimal(operand.text) ? Number(operand.text) : null;
    const test = testOf(comparison, { ...operand, double });
    // Rounding preserves order, so the digits matter only if both numbers round to the same double.
    const needsDigits: NeedsDigits = (rounded) => isText || rounded === double;
    return (record) => test(record.at(field, path, needsDigits), record);
  }

  #takeLogic(logic: "and" | "or" | "not"): boolean {
    if (logicOf(this.#tokens[this.#next]) !== logic) return false;
    this.#next++;
    return true;
  }

  /** Only the first error is reported. */
  #fail(detail: string, at: number): RecordFilter {
    this.#error ??= { ok: false, at, detail };
    return () => false;
  }
}

const STEP = /\.([^.[\]"]+)|\[(\d{1,9})\]|\["((?:[^"\\]|\\.)*)"\]/y;

/** Parses a path such as `value.items[0]["a b"]`. Returns null if it is invalid. */
function parsePath(text: string): { readonly field: FilterField; readonly path: readonly (string | number)[] } | null {
  const field = FILTER_FIELDS.find(
    (known) => text === known || text.startsWith(`${known}.`) || text.startsWith(`${known}[`),
  );
  if (field === undefined) return null;
  const path: (string | number)[] = [];
  for (let at = field.length; at < text.length; at = STEP.lastIndex) {
    STEP.lastIndex = at;
    const step = STEP.exec(text);
    if (step === null) return null;
    path.push(step[1] ?? (step[2] === undefined ? step[3]!.replaceAll(/\\(.)/g, "$1") : Number(step[2])));
  }
  const isValid =
    field === "partition" || field === "offset" ? path.length === 0 : field !== "headers" || path.length > 0;
  return isValid ? { field, path } : null;
}

type ValueTest = (value: FilterValue, record: FilteredRecord) => boolean;

interface Operand {
  readonly text: string;
  readonly isQuoted: boolean;
  /** The nearest double; null if the operand is not a number. */
  readonly double: number | null;
}

function testOf(comparison: FilterOperator | TextOperator, operand: Operand): ValueTest {
  const lower = operand.text.toLowerCase();
  const has = (check: (found: string) => boolean) => (value: FilterValue) => {
    const found = textOf(value);
    return found !== null && check(found.toLowerCase());
  };
  const order = (check: (difference: number) => boolean) => (value: FilterValue) => {
    const difference = compare(value, operand);
    return difference !== null && check(difference);
  };
  // FL4: the decimal "12.50" equals 12.5.
  const isEqual: ValueTest = (value, record) =>
    equals(value, operand) ||
    (typeof value === "string" &&
      value.includes(".") &&
      !operand.isQuoted &&
      compare(value, operand) === 0 &&
      record.isDecoded);
  switch (comparison) {
    case "contains":
      return has((found) => found.includes(lower));
    case "startswith":
      return has((found) => found.startsWith(lower));
    case "endswith":
      return has((found) => found.endsWith(lower));
    case "=":
    case "==":
    case "===":
      return isEqual;
    case "!=":
    case "!==":
    case "<>":
      return (value, record) => !isEqual(value, record);
    case "<":
      return order((difference) => difference < 0);
    case "<=":
      return order((difference) => difference <= 0);
    case ">":
      return order((difference) => difference > 0);
    case ">=":
      return order((difference) => difference >= 0);
  }
}

function equals(value: FilterValue, operand: Operand): boolean {
  const { text, isQuoted } = operand;
  if (value === undefined || value === null) return !isQuoted && text === "null";
  if (typeof value === "string") return value === text;
  if (isQuoted) return false;
  return typeof value === "boolean" ? String(value) === text : compare(value, operand) === 0;
}

/**
 * Compares numbers, including numeric strings, by value and other strings lexicographically. Returns null if the
 * operands are not comparable.
 */
function compare(value: FilterValue, { text, double }: Operand): number | null {
  if (typeof value === "number" && double !== null && value !== double) return value < double ? -1 : 1;
  const found = value instanceof ExactNumber ? value.text : typeof value === "number" ? String(value) : value;
  if (typeof found !== "string") return null;
  if (double !== null) return isDecimal(found) ? compareDecimals(found, text) : null;
  if (typeof value !== "string") return null;
  return value < text ? -1 : value > text ? 1 : 0;
}

function textOf(value: FilterValue): string | null {
  if (value === undefined || value === null) return null;
  if (value instanceof ExactNumber) return value.text;
  if (typeof value !== "object") return String(value as string | number | boolean);
  try {
    return JSON.stringify(value, longAsText);
  } catch (error) {
    // Nested too deeply to be printed: this record does not match, and the search continues.
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function longAsText(this: Record<string, unknown>, name: string, member: unknown): unknown {
  const original = ownValue(this, name);
  return original instanceof ExactNumber ? original.text : member;
}

function isDecimal(text: string): boolean {
  return /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(text);
}
