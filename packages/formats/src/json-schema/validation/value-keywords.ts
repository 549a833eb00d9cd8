/** Keywords without subschemas: types, listed values, numbers, strings and sizes. `format` is an annotation. */
import { equalityKey, isJsonObject } from "../json-text.ts";
import { compareNumbers, isInteger, isMultipleOf, isNumber, type JsonNumber } from "../../json/exact-number.ts";
import type { Check, Site } from "./check.ts";
import { failure, RANK } from "./failure.ts";

const QUOTED_MAX_CHARS = 300;

const TYPES = new Map<unknown, (value: unknown) => boolean>([
  ["null", (value) => value === null],
  ["boolean", (value) => typeof value === "boolean"],
  ["string", (value) => typeof value === "string"],
  ["number", isNumber],
  ["integer", (value) => isNumber(value) && isInteger(value)],
  ["array", Array.isArray],
  ["object", isJsonObject],
]);

export function* anyValueChecks(site: Site): Iterable<Check> {
  const type = site.keyword("type");
  if (type !== undefined) {
    const names = [type].flat().filter((name) => typeof name === "string");
    const tests = names.flatMap((name) => TYPES.get(name) ?? []);
    const isOfType = tests.length === 1 ? tests[0]! : (value: unknown) => tests.some((test) => test(value));
    yield requiring(isOfType, `must be ${names.join(",")}`, RANK.type);
  }
  // Also in draft 4, which lacks it: real schemas of that draft use it to tell alternatives apart.
  const constant = site.keyword("const");
  if (constant !== undefined)
    yield requiring(isOneOf([constant]), `must be equal to ${quoted(constant)}`, RANK.constant);
  const listed = site.keyword("enum");
  if (Array.isArray(listed)) {
    const message = `must be equal to one of the allowed values: ${quoted(listed)}`;
    yield requiring(isOneOf(listed), message, listed.length === 1 ? RANK.constant : RANK.other);
  }
}

export function* numberChecks(site: Site): Iterable<Check<JsonNumber>> {
  for (const [name, exclusiveName, side, operator] of [
    ["maximum", "exclusiveMaximum", 1, "<"],
    ["minimum", "exclusiveMinimum", -1, ">"],
  ] as const) {
    const [limit, exclusive] = [site.keyword(name), site.keyword(exclusiveName)];
    // In draft 4 the exclusive keyword is a flag for the other one.
    const strictLimit = site.draft === 4 ? exclusive === true && limit : exclusive;
    if (isNumber(strictLimit))
      yield requiring(
        (value) => compareNumbers(value, strictLimit) * side < 0,
        `must be ${operator} ${quoted(strictLimit)}`,
      );
    if (isNumber(limit))
      yield requiring((value) => compareNumbers(value, limit) * side <= 0, `must be ${operator}= ${quoted(limit)}`);
  }
  const divisor = site.keyword("multipleOf");
  if (isNumber(divisor))
    yield requiring((value) => isMultipleOf(value, divisor), `must be multiple of ${quoted(divisor)}`);
}

export function* stringChecks(site: Site): Iterable<Check<string>> {
  yield* sizeChecks(site, "Length", "characters", codePointsIn);
  const source = site.keyword("pattern");
  if (typeof source === "string") yield requiring(site.pattern(source), `must match pattern ${quoted(source)}`);
}

/** `minItems`, `maxLength` and the like. */
export function* sizeChecks<Value>(
  site: Site,
  suffix: string,
  unit: string,
  sizeOf: (value: Value) => number,
): Iterable<Check<Value>> {
  const [min, max] = [countOf(site.keyword(`min${suffix}`)), countOf(site.keyword(`max${suffix}`))];
  if (min !== null) yield requiring((value) => sizeOf(value) >= min, `must NOT have fewer than ${min} ${unit}`);
  if (max !== null) yield requiring((value) => sizeOf(value) <= max, `must NOT have more than ${max} ${unit}`);
}

export function countOf(keyword: unknown): number | null {
  return isNumber(keyword) ? Number(keyword) : null;
}

export function quoted(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > QUOTED_MAX_CHARS ? `${text.slice(0, QUOTED_MAX_CHARS).toWellFormed()}...` : text;
}

function requiring<Value>(test: (value: Value) => boolean, message: string, rank?: number): Check<Value> {
  const failed = failure(message, rank);
  return (value) => (test(value) ? null : failed);
}

function isOneOf(listed: readonly unknown[]): (value: unknown) => boolean {
  const strings = new Set(listed.filter((one) => typeof one === "string"));
  const others = new Set(listed.flatMap((one) => (typeof one === "string" ? [] : equalityKey(one))));
  return (value) =>
    typeof value === "string" ? strings.has(value) : others.size > 0 && others.has(equalityKey(value));
}

function codePointsIn(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += text.codePointAt(at)! > 0xffff ? 2 : 1) count++;
  return count;
}
