/** SQL arithmetic, casts and text forms, compared with the JDK's `long`, `BigDecimal`, `Double` and `java.time`. */
import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compileExpression } from "../../../packages/sql/src/expressions/compile.ts";
import { summationFor } from "../../../packages/sql/src/functions/aggregate/summation.ts";
import { DOUBLE, ValueError } from "../../../packages/sql/src/language/index.ts";
import { parseExpression } from "../../../packages/sql/src/language/parse.ts";
import { formatDouble } from "../../../packages/sql/src/values/double.ts";
import { textFormatterFor } from "../../../packages/sql/src/values/text.ts";
import { formatTimestamp, parseTimestamp } from "../../../packages/sql/src/values/time.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { SHORT_LIVED_JVM_FLAGS } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

/** A line for the Java program, and our result. */
type Case = readonly [operation: string, result: string];

function orError(compute: () => string): string {
  try {
    return compute();
  } catch (error) {
    if (error instanceof ValueError) return "error";
    throw error;
  }
}

function evaluate(sql: string): string {
  const compiled = compileExpression(parseExpression(sql));
  return orError(() => textFormatterFor(compiled.type)(compiled.evaluate([])));
}

const operator = fc.constantFrom("+", "-", "*", "/", "%");

/** Near powers of two, where the representation changes and results overflow, and uniform. */
function integers(bits: number): fc.Arbitrary<bigint> {
  const nearPower = fc
    .tuple(fc.constantFrom(0n, 15n, 26n, 27n, 31n, 52n, 53n, 63n), fc.constantFrom(1n, -1n), fc.bigInt(-2n, 2n))
    .map(([power, sign, distance]) => (sign << power) + distance);
  return fc.oneof(nearPower, fc.bigInt(), fc.maxSafeInteger().map(BigInt)).map((value) => BigInt.asIntN(bits, value));
}

const digits = fc.string({ unit: fc.constantFrom(..."0001459999".split("")), minLength: 1, maxLength: 22 });
const decimal = fc
  .tuple(fc.constantFrom("", "-"), digits, digits)
  .map(([sign, whole, part]) => `${sign}${whole}.${part}`);
const double = fc.oneof(
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc
    .tuple(fc.integer({ min: -999, max: 999 }), fc.integer({ min: -9, max: 24 }))
    .map(([n, power]) => Number(`${n}e${power}`)),
);
const exactText = (value: number): string => (Object.is(value, -0) ? "-0" : String(value));
const twoDigits = (max: number) => fc.nat(max).map((value) => String(value).padStart(2, "0"));

const CASES: readonly fc.Arbitrary<Case>[] = [
  fc
    .tuple(operator, integers(32), integers(32))
    .map(([op, a, b]) => [`int ${op} ${a} ${b}`, evaluate(`${a} ${op} ${b}`)]),
  fc
    .tuple(operator, integers(64), integers(64))
    .map(([op, a, b]) => [`long ${op} ${a} ${b}`, evaluate(`CAST(${a} AS BIGINT) ${op} ${b}`)]),
  fc.tuple(operator, decimal, decimal).map(([op, a, b]) => {
    const { type } = compileExpression(parseExpression(`${a} ${op} ${b}`));
    return [`decimal ${op} ${a} ${b} ${type.kind === "DECIMAL" ? type.scale : 0}`, evaluate(`${a} ${op} ${b}`)];
  }),
  fc.tuple(decimal, fc.nat(12), fc.integer({ min: 1, max: 12 })).map(([value, scale, whole]) => {
    return [
      `round ${value} ${whole + scale} ${scale}`,
      evaluate(`CAST(${value} AS DECIMAL(${whole + scale}, ${scale}))`),
    ];
  }),
  decimal.map((value) => [`truncate ${value}`, evaluate(`CAST(${value} AS BIGINT)`)]),
  double.map((value) => [`double ${exactText(value)}`, formatDouble(value)]),
  fc.array(double, { minLength: 1 }).map((values) => {
    const summation = summationFor(DOUBLE, false);
    const state = values.reduce((sum, value) => summation.add(sum, value, 1), summation.initial());
    return [`sum ${values.join(" ")}`, formatDouble(summation.approximate(state))];
  }),
  fc
    .oneof(fc.maxSafeInteger(), fc.integer({ min: -7e13, max: 3e14 }))
    .map((ms) => [`format ${ms}`, formatTimestamp(ms)]),
  fc
    .tuple(twoDigits(20), twoDigits(99), twoDigits(13), twoDigits(32), twoDigits(24), twoDigits(60), twoDigits(99))
    .chain(([century, year, month, day, hour, minute, fraction]) =>
      fc
        .constantFrom("Z", "+05:45", "-03:30")
        .map((zone) => `${century}${year}-${month}-${day}T${hour}:${minute}:59.${fraction}${zone}`),
    )
    .map((text) => [`parse ${text}`, orError(() => String(parseTimestamp(text)))]),
];

describeWith(
  javaProgram("../../references/comparisons/sql/SqlValuesReference.java"),
  "SQL values and the JDK",
  ({ classPath }) => {
    test("seeded operations have Java's results (XE4 XE7 XE9 XE23)", async () => {
      const samples = await Promise.all(CASES.map((arbitrary) => fc.sample(arbitrary, { seed: 31, numRuns: 1_500 })));
      const cases = samples.flat();
      const input = cases.map(([operation]) => operation).join("\n");
      const args = [...SHORT_LIVED_JVM_FLAGS, "-cp", classPath, "SqlValuesReference"];
      const results = execFileSync("java", args, { input, encoding: "utf8" }).trimEnd().split("\n");
      expect(results).toHaveLength(cases.length);
      const differences = cases
        .map(([operation, ours], index) => ({ operation, ours, java: results[index] ?? "" }))
        .filter(({ ours, java }) => ours !== java);
      expect(differences.slice(0, 10)).toEqual([]);
    });
  },
);
