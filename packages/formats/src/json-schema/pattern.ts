/**
 * Patterns follow ECMA-262, with Unicode (SR45). They run in RE2, in linear time, if it can express them. The others
 * run in V8, which backtracks, under the time budget.
 */
import { RE2JS } from "re2js";
import { LruMap } from "@vitrine/core";
import { spend } from "../budget/bounded.ts";

export type Pattern = (text: string) => boolean;

const SPACES = String.raw`\t-\r \x{a0}\x{1680}\x{2000}-\x{200a}\x{2028}\x{2029}\x{202f}\x{205f}\x{3000}\x{feff}`;
const TOKENS = /\\u\{\w+\}|\\u\w{4}|\\[pP]\{[^}]*\}|\\.|\[\^?\]?|./gsu;
/** Escapes that mean the same in both. */
const SAME_ESCAPE = /^\\(?:[dDwWtnrfvx]|[^\w]|[pP]\{[LMNPSZ][a-z]?\})$/;

const CACHED_MAX = 1_000;
const cache = new LruMap<string, Pattern | null>(CACHED_MAX);

/** For comparing schemas; false if the pattern is invalid. */
export function matches(pattern: string, text: string): boolean {
  if (!cache.has(pattern)) cache.set(pattern, compilePattern(pattern));
  return cache.get(pattern)?.(text) ?? false;
}

/** null: it is not a regular expression. */
export function compilePattern(pattern: string): Pattern | null {
  // `\-` and `\_` are common, and errors in Unicode mode.
  const strict = pattern.replaceAll(/\\(.)/gs, (whole, escaped: string) =>
    /[ !"#%&',\-:;<=>@_`~]/.test(escaped) ? `\\x${escaped.charCodeAt(0).toString(16)}` : whole,
  );
  const standard = backtracking(strict, "u");
  // Other dialects: RE2 has `(?i)`, `\A`, `\z` and `[[:alpha:]]`, and the legacy syntax allows a lone `{`.
  if (standard === null) return linear(pattern) ?? backtracking(pattern, "");
  const translated = toRe2(strict);
  return (translated === null ? null : linear(translated)) ?? standard;
}

function linear(pattern: string): Pattern | null {
  try {
    const compiled = RE2JS.compile(pattern);
    return (text) => {
      spend((text.length * pattern.length) / 100);
      return compiled.matcher(text).find();
    };
  } catch (error) {
    if (error instanceof RangeError) throw error;
    return null;
  }
}

function backtracking(pattern: string, flags: string): Pattern | null {
  try {
    const compiled = new RegExp(pattern, flags);
    return (text) => {
      spend(Infinity);
      return compiled.test(text);
    };
  } catch {
    return null;
  }
}

/** null: RE2 would read it differently. Lookarounds and long repetitions are left for RE2 to reject. */
function toRe2(pattern: string): string | null {
  let translated = "";
  let inClass = false;
  for (const [token] of pattern.matchAll(TOKENS)) {
    if (token.startsWith("[")) {
      if (inClass ? token !== "[" : token.endsWith("]")) return null;
      translated += inClass ? "\\[" : token;
      inClass = true;
      continue;
    }
    if (token === "]") inClass = false;
    const same = token.startsWith("\\") ? escapeInRe2(token, inClass) : token;
    if (same === null) return null;
    translated += same === "." && !inClass ? String.raw`[^\n\r\x{2028}\x{2029}]` : same;
  }
  return translated;
}

function escapeInRe2(token: string, inClass: boolean): string | null {
  if (SAME_ESCAPE.test(token)) return token;
  if (token.startsWith("\\u")) {
    const hex = token.replaceAll(/[\\u{}]/g, "");
    return /^0*d[89a-f]..$/i.test(hex) ? null : `\\x{${hex}}`;
  }
  if (token === "\\s") return inClass ? SPACES : `[${SPACES}]`;
  if (inClass) return null;
  if (token === "\\S") return `[^${SPACES}]`;
  return token === "\\b" || token === "\\B" ? token : null;
}
