/** Java regular expressions in settings, matched in bounded time. */
import { createRequire } from "node:module";
import { type Context, createContext, Script } from "node:vm";
import { LruMap, ownValue, portableSyntax } from "@vitrine/core";

export interface JavaPattern {
  /** Whether the whole text matches, as in Java's `Matcher.matches`. */
  readonly matches: (text: string) => boolean;
  /** Whether any part of the text matches, as in `Matcher.find`. */
  readonly find: (text: string) => boolean;
  /** As in `Matcher.replaceFirst`: `$1` and `${name}` insert groups, and a backslash escapes the next character. */
  readonly replaceFirst: (text: string, replacement: string) => string;
}

interface Engine extends Pick<JavaPattern, "matches" | "find"> {
  readonly first: (text: string) => RegExpExecArray | null;
}

/**
 * Compiles a Java regular expression, or throws with the reason. RE2 runs it in linear time. Lookaround and
 * backreferences, which RE2 lacks, run in JavaScript's engine instead; a match that exceeds its time limit throws.
 */
export function javaPattern(pattern: string, { ignoreCase = false } = {}): JavaPattern {
  const { matches, find, first } = compile(pattern, ignoreCase);
  return {
    matches: cached(matches),
    find,
    replaceFirst(text, replacement) {
      const match = first(text);
      if (match === null) return text;
      return text.slice(0, match.index) + expand(replacement, match) + text.slice(match.index + match[0].length);
    },
  };
}

/** For a setting's `check`: why the text is not a usable pattern, or null. */
export function javaPatternError(pattern: string): string | null {
  try {
    javaPattern(pattern);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

const require = createRequire(import.meta.url);

function compile(pattern: string, ignoreCase: boolean): Engine {
  // Loaded with the first pattern, because most connectors have none.
  const { RE2JS } = require("re2js") as typeof import("re2js");
  try {
    const source = portableSyntax(pattern);
    // RE2 would read \12 as an octal escape.
    if (/\\[1-9]/.test(source)) return backtracking(pattern, source, ignoreCase);
    try {
      const compiled = RE2JS.compile(source, ignoreCase ? RE2JS.CASE_INSENSITIVE : 0);
      return {
        matches: (text) => compiled.testExact(text),
        find: (text) => compiled.test(text),
        first: (text) => compiled.exec(text) as RegExpExecArray | null,
      };
    } catch {
      return backtracking(pattern, source, ignoreCase);
    }
  } catch (error) {
    const reason = /[*+?}]\+|\(\?>/.test(pattern.replaceAll(/\\./g, "x"))
      ? "possessive quantifiers and atomic groups are not supported; use plain quantifiers and groups"
      : (error as Error).message.replace(/^.*: /s, "");
    throw new Error(`Invalid regular expression ${pattern}: ${reason}`, { cause: error });
  }
}

const MATCH_TIMEOUT_MS = 1_000;
let sandbox: { readonly script: Script; readonly context: Context } | undefined;

function backtracking(pattern: string, source: string, ignoreCase: boolean): Engine {
  const [prefix = "", inline = ""] = /^(?:\(\?([imsu]+)\))?/.exec(source)!;
  const flags = [...new Set(`u${inline}${ignoreCase ? "i" : ""}`)].join("");
  const body = source.slice(prefix.length).replaceAll("\\A", "^").replaceAll("\\z", "$");
  const anywhere = new RegExp(body, flags);
  const whole = new RegExp(`(?:${body})(?![^])`, `${flags}y`);
  const run = (regex: RegExp, text: string) => {
    // A script's timeout is the only way to interrupt a running match.
    sandbox ??= { script: new Script("regex.exec(text)"), context: createContext() };
    regex.lastIndex = 0;
    Object.assign(sandbox.context, { regex, text });
    try {
      return sandbox.script.runInContext(sandbox.context, { timeout: MATCH_TIMEOUT_MS }) as RegExpExecArray | null;
    } catch (error) {
      throw new Error(
        `the regular expression ${pattern} took more than ${MATCH_TIMEOUT_MS} ms on ${JSON.stringify(text.slice(0, 250))}; remove its nested repetition, or its lookaround and backreferences`,
        { cause: error },
      );
    }
  };
  return {
    matches: (text) => run(whole, text) !== null,
    find: (text) => run(anywhere, text) !== null,
    first: (text) => run(anywhere, text),
  };
}

const CACHED_NAMES_MAX = 10_000;
const CACHED_NAME_LENGTH_MAX = 256;

/** The same few topic and table names are matched for every record. */
function cached(matches: (text: string) => boolean): (text: string) => boolean {
  const results = new LruMap<string, boolean>(CACHED_NAMES_MAX);
  return (text) => {
    if (text.length > CACHED_NAME_LENGTH_MAX) return matches(text);
    return results.get(text) ?? results.put(text, matches(text));
  };
}

function expand(replacement: string, match: RegExpExecArray): string {
  const parts = /\\(.)|\$\{(\w+)\}|\$<(\w+)>|\$(\d+)|\$&|[$\\]/gs;
  return replacement.replaceAll(parts, (part, escaped?: string, braced?: string, angled?: string, digits?: string) => {
    const invalid = (reason: string) => new Error(`the replacement ${replacement} is invalid: ${reason}`);
    if (escaped !== undefined) return escaped;
    // `$&` and `$<name>` are JavaScript's spellings, which existing configurations may use.
    if (part === "$&") return match[0];
    const name = braced ?? angled;
    if (name !== undefined) {
      if (!Object.hasOwn(match.groups ?? {}, name)) throw invalid(`the pattern has no group named ${name}`);
      return ownValue(match.groups!, name) ?? "";
    }
    if (digits === undefined) throw invalid(`write \\${part} for a literal ${part}`);
    // As in Java, the group number is the longest prefix of the digits that names a group.
    let length = digits.length;
    while (length > 1 && Number(digits.slice(0, length)) >= match.length) length--;
    const group = Number(digits.slice(0, length));
    if (group >= match.length) throw invalid(`the pattern has no group ${group}`);
    return (match[group] ?? "") + digits.slice(length);
  });
}
