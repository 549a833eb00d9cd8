/** What changes for a function in a pull query: it gives standard SQL's result, or notes the difference (XE37). */
import { isDeepStrictEqual } from "node:util";
import { ownValue } from "@vitrine/core";
import type { Big } from "big.js";
import { ValueError } from "../language/errors.ts";
import {
  areAlmostEqual,
  DIFFERENCES,
  differsFromPull,
  intendedDecimal,
  isRoundingError,
  noting,
} from "../values/differences.ts";
import { checkLength } from "../values/limits.ts";
import { COMPUTED_DURATION, DAY_MS, DURATION } from "../values/time.ts";
import { SURROGATE_PAIR } from "../values/time-text.ts";
import type { Row, Value } from "../values/value.ts";
import type { Accumulator, Call, FunctionDefinition, Overload } from "./definition.ts";

/** As a method, it lets each rule declare the types of its parameters. */
type Apply = { apply(this: void, ...args: Value[]): Value }["apply"];
type Rule<Implementation = Apply> = (ksqlDb: Implementation, call: Call) => Implementation;

const hasPairs = (text: Value): text is string => typeof text === "string" && SURROGATE_PAIR.test(text);

const substring: Rule =
  (apply) =>
  (text: Value, position: number, written: Value = Infinity) => {
    const length = Number(written) - (position === 0 ? 1 : 0);
    if (!hasPairs(text)) return apply(text, position, length);
    const rest = Array.from(text).slice(position > 0 ? position - 1 : position);
    return rest.slice(0, Math.max(0, length)).join("");
  };

const position: Rule =
  (apply) =>
  (text: Value, part: Value, from: Value = 1, occurrence: Value = 1) => {
    if (!hasPairs(text) || typeof from !== "number" || from === 0) return apply(text, part, from, occurrence);
    const characters = Array.from(text);
    if (Math.abs(from) > characters.length) return 0;
    const start =
      from > 0 ? characters.slice(0, from - 1).join("").length + 1 : -characters.slice(from).join("").length;
    return Array.from(text.slice(0, apply(text, part, start, occurrence) as number)).length || Number(part === "");
  };

const pad =
  (isLeft: boolean): Rule =>
  (apply) =>
  (text: string, length: number, padding: string) => {
    if (length <= 0 || !(hasPairs(text as Value) || hasPairs(padding as Value)) || padding === "")
      return apply(text, Math.max(0, length), padding);
    checkLength(length);
    const [kept, fill] = [Array.from(text).slice(0, length), Array.from(padding)];
    const missing = length - kept.length;
    const added = padding.repeat(missing / fill.length) + fill.slice(0, missing % fill.length).join("");
    return isLeft ? added + kept.join("") : kept.join("") + added;
  };

/** A ligature has no capital of its own, and stays. The databases disagree about ß. */
const upperCase = (text: string) => text.replaceAll(/[^ŉǰΐΰևẖ-ẚﬀ-ﬗ]+/g, (part) => part.toUpperCase());

const controlCount = (text: Value) => (text as string).replaceAll(/\P{Cc}+/gu, "").length;
const trim: Rule = (apply, { types }) =>
  noting(
    DIFFERENCES.controlCharacters,
    apply,
    (result, text) => types.length === 1 && result !== text && controlCount(result) < controlCount(text),
  );

const rounding: Rule = (apply, { types }) => {
  if (types[0]!.kind !== "DOUBLE") return apply;
  return noting(DIFFERENCES.binaryFraction, apply, (result, x, ...scale) => {
    const intended = intendedDecimal(x as number);
    return !Object.is(intended, x) && apply(intended, ...scale) !== result;
  });
};

/** Every query reports this (XE41). */
const notingNegativeTies = (apply: Apply): Apply =>
  noting(DIFFERENCES.negativeTie, apply, (result, x, ...scale) => {
    // The smallest INT and BIGINT have no positive counterpart, and are not ties.
    if (!(Number(x) < 0) || Number(x) === -(2 ** 31) || Number(x) === -(2 ** 63)) return false;
    return Number(apply(typeof x === "object" ? (x as Big).neg() : -(x as number), ...scale)) !== -Number(result);
  });

const DURATION_FIELDS = new Map<string, (ms: number) => number>([
  ["YEAR", () => 0],
  ["MONTH", () => 0],
  ["DAY", (ms) => ms / DAY_MS],
  ["HOUR", (ms) => (ms / 3_600_000) % 24],
  ["MINUTE", (ms) => (ms / 60_000) % 60],
  ["SECOND", (ms) => (ms / 1_000) % 60],
]);

const datePart: Rule = (apply, { types, isStandard }) => {
  if (types[1]!.kind !== "BIGINT") return apply;
  // SUM or INTERVAL makes a duration a plain BIGINT, which only its size distinguishes from a time.
  const limitMs = types[1] === COMPUTED_DURATION ? Infinity : 7_300 * DAY_MS;
  if (types[1] !== DURATION)
    return noting(DIFFERENCES.numberAsTime, apply, (_part, _field, ms) => isStandard && Math.abs(Number(ms)) < limitMs);
  return (field: string, ms: number) => {
    const read = DURATION_FIELDS.get(field.toUpperCase());
    return read === undefined ? apply(field, ms) : Math.trunc(read(Number(ms))) + 0;
  };
};

const STRFTIME: Readonly<Record<string, string>> = { Y: "yyyy", y: "yy", m: "MM", d: "dd", H: "HH", M: "mm", S: "ss" };

/** Replaces the fields of TO_CHAR and strftime that are valid in a Java pattern, but mean something else there. */
function asJavaPattern(pattern: string): string {
  const letters = pattern.replaceAll(/'[^']*'/g, "");
  const suspects =
    /'[^']*'|%[YymdHMS]|[Hh]{2}24|Y+|(?<!D)DD(?!D)|(?<=[Hh4]:)MM|(?<=[mM]:)SS|(?<=[yYdD][-/.]?)mm|mm(?=[-/.][dDyY])/g;
  return pattern.replaceAll(suspects, (field) => {
    if (field[0] === "'" || (field[0] === "Y" && letters.includes("w"))) return field;
    if (field[0] === "%") return ownValue(STRFTIME, field[1]!)!;
    return field === "mm" || field.endsWith("24") ? field.slice(0, 2).toUpperCase() : field.toLowerCase();
  });
}

const datePattern: Rule = (apply, { constants: [, pattern] }) => {
  if (typeof pattern !== "string" || asJavaPattern(pattern) === pattern) return apply;
  const message =
    "Date patterns are Java's, where YYYY is the year of the week, DD the day of the year, MM the month and mm the " +
    `minute. You probably mean '${asJavaPattern(pattern).replaceAll("'", "''")}'.`;
  // The notice comes first, because DD fails from the 100th day on.
  const noted = noting(
    message,
    (value: Value) => value,
    () => true,
  );
  return (value, ...rest) => apply(noted(value), ...rest);
};

const NAMES_GROUP = /^(?:\\.|[^\\])*?\$\d/s;
const POSIX_CLASS = /(?<!^)\[:(alnum|alpha|blank|cntrl|digit|graph|lower|print|punct|space|upper|xdigit):\]/g;
const asJavaClass = (_: string, name: string) => `\\p{${name.replace(/^x?./, (first) => first.toUpperCase())}}`;

/** Java reads `[[:digit:]]` as a set of five characters. */
const regexAt =
  (index: number): Rule =>
  (apply) =>
  (...args) =>
    apply(...args.with(index, (args[index] as string).replaceAll(POSIX_CLASS, asJavaClass)));

/** Also `\1` inserts a group, and a dollar sign that names none stands for itself. */
function asJavaReplacement(replacement: string): string {
  // A digit after the group's number is escaped, so that it does not become part of it.
  return replacement.replaceAll(/\\([1-9])(\d?)|\\.|\$(?![\d{])/gs, (whole, group?: string, digit?: string) => {
    if (group === undefined) return whole === "$" ? "\\$" : whole;
    return `$${group}${digit && `\\${digit}`}`;
  });
}

/** Amounts that cancel each other leave only their rounding errors. */
const total: Rule<Accumulator> = (inner, { types }) => {
  if (types[0]!.kind !== "DOUBLE") return inner;
  let lowest = 0;
  return {
    ...inner,
    add(state, args, ...rest) {
      if ((args[0] as number) < lowest) lowest = args[0] as number;
      return inner.add(state, args, ...rest);
    },
    result: noting(
      DIFFERENCES.binaryFraction,
      (state: Value) => inner.result(state),
      (sum) => isRoundingError(Number(sum), lowest),
    ),
  };
};

const list: Rule<Accumulator> = (inner, { types }) => ({
  ...inner,
  result: (items: Row) => (items.length === 0 && types.length === 1 ? null : inner.result(items)),
});

const SCALAR_RULES: Readonly<Record<string, Rule>> = {
  SUBSTRING: substring,
  "STRPOS INSTR": position,
  LPAD: pad(true),
  RPAD: pad(false),
  "TRIM LTRIM RTRIM": trim,
  LEN: (apply) => noting(DIFFERENCES.codeUnits, apply, (_length, text) => hasPairs(text)),
  // Each character maps to one, whatever its neighbours.
  LCASE: (apply) => (text: string) => apply(text.replaceAll("İ", "i").replaceAll("Σ", "σ")),
  UCASE: () => upperCase,
  REPLACE: (apply) => (text, part, replacement) => (part === "" ? text : apply(text, part, replacement)),
  NULLIF: (apply, { types }) =>
    types[0]!.kind === "DOUBLE"
      ? noting(DIFFERENCES.binaryFraction, apply, (_, a, b) => areAlmostEqual(a as number, b as number))
      : apply,
  "REGEXP_EXTRACT REGEXP_EXTRACT_ALL": regexAt(0),
  REGEXP_SPLIT_TO_ARRAY: regexAt(1),
  REGEXP_REPLACE: (apply, call) =>
    noting(
      DIFFERENCES.dollarGroup,
      regexAt(1)((...args) => apply(...args.with(2, asJavaReplacement(args[2] as string))), call),
      (_result, ...args) => call.isStandard && NAMES_GROUP.test(args[2] as string),
    ),
  ROUND: (apply, call) => notingNegativeTies(rounding(apply, call)),
  "CEIL FLOOR TRUNC": rounding,
  DATE_PART: datePart,
  "FORMAT_DATE FORMAT_TIME FORMAT_TIMESTAMP DATETOSTRING TIMESTAMPTOSTRING": datePattern,
  "PARSE_DATE PARSE_TIME PARSE_TIMESTAMP STRINGTODATE STRINGTOTIMESTAMP": datePattern,
};

const CODE_UNITS = "counts an emoji or another character beyond U+FFFF as two";
const POSIX_CLASSES = "reads [[:digit:]] as a set of five characters";

/** The rules that change a result, with what the function does without them. The others only report. */
const KSQLDB_BEHAVIOURS: Readonly<Record<string, string>> = {
  SUBSTRING: `starts at 1 if the position is 0, and ${CODE_UNITS}`,
  STRPOS: CODE_UNITS,
  INSTR: CODE_UNITS,
  LPAD: `is NULL for a negative length, and ${CODE_UNITS}`,
  RPAD: `is NULL for a negative length, and ${CODE_UNITS}`,
  LCASE: "has Java's rules for İ and a final Σ",
  UCASE: "splits a ligature into its letters",
  REPLACE: "finds an empty string between all characters",
  REGEXP_EXTRACT: POSIX_CLASSES,
  REGEXP_EXTRACT_ALL: POSIX_CLASSES,
  REGEXP_SPLIT_TO_ARRAY: POSIX_CLASSES,
  REGEXP_REPLACE: `inserts 1 for \\1, and ${POSIX_CLASSES}`,
  DATE_PART: "reads the difference of two times as a time in 1970",
};

/** Gives ksqlDB's result, and reports the first call for which the rule gives another (XE39). */
function comparing(ksqlDb: Apply, rule: (apply: Apply) => Apply, message: string): Apply {
  let last: { readonly result: Value; readonly args: readonly Value[] };
  // A rule passes ordinary arguments on unchanged, so the function still runs only once for them.
  const standard = rule((...args) => {
    const isSame = args.every((arg, at) => at >= last.args.length || arg === last.args[at]);
    return isSame && args.length >= last.args.length ? last.result : ksqlDb(...args);
  });
  return noting(message, ksqlDb, (result, ...args) => {
    last = { result, args };
    try {
      const expected = standard(...args);
      return expected !== result && !isDeepStrictEqual(expected, result);
    } catch (error) {
      // The pull query fails for this row, and that must not change this result.
      if (error instanceof ValueError) return true;
      throw error;
    }
  });
}

const RULES = new Map(
  Object.entries({ ...SCALAR_RULES, "SUM AVG": total, ARRAY_AGG: list }).flatMap(([names, rule]) =>
    names.split(" ").map((name) => [name, rule as Rule<unknown>] as const),
  ),
);

export function withStandardRule<Definition extends FunctionDefinition<Overload<unknown>>>(
  definition: Definition,
  aliasOf: string,
): Definition {
  const rule = RULES.get(definition.name) ?? RULES.get(aliasOf);
  if (rule === undefined) return definition;
  const behaviour = ownValue(KSQLDB_BEHAVIOURS, aliasOf);
  const overloads = definition.overloads.map((overload): Overload<unknown> => ({
    ...overload,
    implement(call, type) {
      const plain = overload.implement(call, type);
      if (call.isStandard) return rule(plain, call);
      // A constant must stay folded, because a stored plan may pass it where a literal is required.
      if (aliasOf === "ROUND" && call.constants[0] === undefined) return notingNegativeTies(plain as Apply);
      if (behaviour === undefined) return plain;
      const message = differsFromPull(`${definition.name} ${behaviour}`);
      return comparing(plain as Apply, (apply) => rule(apply, call) as Apply, message);
    },
  }));
  return { ...definition, overloads };
}
