/** Compatibility of string and number schemas: bounds may be relaxed, but not narrowed. */
import { ownValue } from "@vitrine/core";
import type { Difference } from "../schema.ts";
import { isMultipleOf } from "../json/exact-number.ts";
import { difference, type Pair } from "./schema-pair.ts";

type Keywords = Pair["reader"];

/** Reports a bound of the reader that the writer may exceed. `side` is 1 for an upper bound. */
export function boundDifference(pair: Pair, keyword: string, side: 1 | -1): readonly Difference[] {
  const bound = ownValue(pair.reader, keyword);
  const written = ownValue(pair.writer, keyword);
  if (typeof bound !== "number" || (side === -1 && bound <= 0)) return [];
  if (typeof written === "number" && (written - bound) * side <= 0) return [];
  const writerLimit = typeof written === "number" ? `${keyword} ${written}` : "no such limit";
  const rule = `${keyword.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}_${written === undefined ? "ADDED" : side === 1 ? "DECREASED" : "INCREASED"}`;
  return [difference(rule, pair.path, `the reader has ${keyword} ${bound}, but the writer has ${writerLimit}`)];
}

export function stringDifferences(pair: Pair): readonly Difference[] {
  const { reader, writer, path } = pair;
  const pattern = reader["pattern"];
  return [
    ...boundDifference(pair, "maxLength", 1),
    ...boundDifference(pair, "minLength", -1),
    ...(pattern === undefined || pattern === writer["pattern"]
      ? []
      : [
          difference(
            "PATTERN_CHANGED",
            path,
            `the reader accepts only strings that match ${JSON.stringify(pattern)}, but the writer may allow others`,
          ),
        ]),
  ];
}

interface Limit {
  readonly value: number;
  readonly isExclusive: boolean;
}

export function numberDifferences(pair: Pair, mayHaveFraction: boolean): readonly Difference[] {
  const { reader, writer, path } = pair;
  const found: Difference[] = [];
  for (const [name, side] of [
    ["maximum", 1],
    ["minimum", -1],
  ] as const) {
    const limit = limitOf(reader, name, side);
    const written = limitOf(writer, name, side);
    if (limit === null) continue;
    const isWithinLimit =
      written !== null &&
      ((written.value - limit.value) * side < 0 ||
        (written.value === limit.value && (written.isExclusive || !limit.isExclusive)));
    if (!isWithinLimit)
      found.push(
        difference(
          `${name.toUpperCase()}_${written === null ? "ADDED" : side === 1 ? "DECREASED" : "INCREASED"}`,
          path,
          `the reader accepts numbers ${side === 1 ? "up to" : "from"} ${limit.value}` +
            `${limit.isExclusive ? " (exclusive)" : ""}, but the writer allows others`,
        ),
      );
  }
  const step = reader["multipleOf"];
  const writtenStep = writer["multipleOf"] ?? (mayHaveFraction ? undefined : 1);
  if (typeof step === "number" && !(isFinite(writtenStep) && isFinite(step) && isMultipleOf(writtenStep, step)))
    found.push(
      difference(
        "MULTIPLE_OF_CHANGED",
        path,
        `the reader accepts only multiples of ${step}, but the writer allows other numbers`,
      ),
    );
  return found;
}

function isFinite(value: unknown): value is number {
  return Number.isFinite(value);
}

/** `exclusiveMaximum` is a number, or in draft 4 a flag that modifies `maximum`. */
function limitOf(schema: Keywords, name: "maximum" | "minimum", side: 1 | -1): Limit | null {
  const exclusive = schema[name === "maximum" ? "exclusiveMaximum" : "exclusiveMinimum"];
  const plain = schema[name];
  const limits: Limit[] = [];
  if (typeof plain === "number") limits.push({ value: plain, isExclusive: exclusive === true });
  if (typeof exclusive === "number") limits.push({ value: exclusive, isExclusive: true });
  return (
    limits.toSorted((a, b) => (a.value - b.value) * side || Number(b.isExclusive) - Number(a.isExclusive))[0] ?? null
  );
}
