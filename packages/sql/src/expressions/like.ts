/** LIKE without backtracking: each segment between two `%` takes its leftmost match (XE14). */
import { RE2JS } from "re2js";
import { ValueError } from "../language/errors.ts";
import type { ExpressionOf } from "../language/expression.ts";
import { BOOLEAN, STRING } from "../language/types.ts";
import { checkSearch } from "../values/limits.ts";
import { coerce } from "./coercion.ts";
import { type Compiled, derive } from "./compiled.ts";

const PATTERN_CHARS_MAX = 10_000;

/** Literal text, and null for each `_`. */
type Segment = (string | null)[];
/** Returns the index after the first match at or after `start`, or -1. */
type Search = (text: string, start: number) => number;

function splitPattern(pattern: string, escape: string | null): Segment[] {
  let segment: Segment = [];
  const segments = [segment];
  const append = (character: string): void => {
    const last = segment.at(-1);
    if (typeof last === "string") segment[segment.length - 1] = last + character;
    else segment.push(character);
  };
  let isEscaped = false;
  for (const character of pattern) {
    if (isEscaped) append(character);
    else if (character === "%" && escape !== "%") segments.push((segment = []));
    else if (character === "_" && escape !== "_") segment.push(null);
    else if (character !== escape) append(character);
    isEscaped = !isEscaped && character === escape;
  }
  if (isEscaped && escape !== null) append(escape);
  return segments;
}

const isSurrogatePair = (text: string, index: number): boolean => (text.codePointAt(index) ?? 0) > 0xff_ff;

/** The index after the match, or -1. */
function matchPrefix(segment: Segment, text: string): number {
  let index = 0;
  for (const part of segment) {
    if (part === null) index += isSurrogatePair(text, index) ? 2 : 1;
    else if (text.startsWith(part, index)) index += part.length;
    else return -1;
  }
  return index <= text.length ? index : -1;
}

/** The index of the match, or a negative number. */
function matchSuffix(reversedSegment: Segment, text: string): number {
  let index = text.length;
  for (const part of reversedSegment) {
    if (part === null) index -= isSurrogatePair(text, index - 2) ? 2 : 1;
    else if (text.endsWith(part, index)) index -= part.length;
    else return -1;
  }
  return index;
}

function searchFor(segment: Segment): Search {
  if (segment.includes(null)) {
    const regex = RE2JS.compile(
      segment.map((part) => (part === null ? "." : RE2JS.quote(part))).join(""),
      RE2JS.DOTALL,
    );
    return (text, start) => {
      checkSearch(regex.programSize(), text.length);
      const matcher = regex.matcher(text);
      return matcher.find(start) ? matcher.end() : -1;
    };
  }
  const literal = segment.join("");
  return (text, start) => {
    const index = text.indexOf(literal, start);
    return index === -1 ? -1 : index + literal.length;
  };
}

function matcherFor(pattern: string, escape: string | null): (text: string) => boolean {
  if (pattern.length > PATTERN_CHARS_MAX) {
    throw new ValueError(`the LIKE pattern has ${pattern.length} characters; the limit is ${PATTERN_CHARS_MAX}`);
  }
  const [prefix = [], ...rest] = splitPattern(pattern, escape);
  const suffix = rest.pop()?.toReversed();
  if (suffix === undefined) return (text) => matchPrefix(prefix, text) === text.length;
  const searches = rest.map(searchFor);
  return (text) => {
    let index = matchPrefix(prefix, text);
    for (const search of searches) if (index !== -1) index = search(text, index);
    return index !== -1 && index <= matchSuffix(suffix, text);
  };
}

export function compileLike(
  operand: Compiled,
  pattern: Compiled,
  { escape, isStandard, at }: ExpressionOf<"like">,
): Compiled {
  const readText = coerce(operand, STRING, "the operand of LIKE", at).evaluate;
  const readPattern = coerce(pattern, STRING, "the pattern of LIKE", at).evaluate;
  let lastPattern = "";
  let matches = matcherFor(lastPattern, escape);
  return derive(BOOLEAN, [operand, pattern], (row) => {
    const text = readText(row) as string | null;
    const current = readPattern(row) as string | null;
    if (text === null || current === null) return isStandard ? null : false;
    if (current !== lastPattern) {
      matches = matcherFor(current, escape);
      lastPattern = current;
    }
    return matches(text);
  });
}
