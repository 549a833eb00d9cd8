/** The types of literals and their additional coercions (XE3, XE5). */
import type { Big } from "big.js";
import { SqlError } from "../language/errors.ts";
import type { ExpressionOf } from "../language/expression.ts";
import { DECIMAL_PRECISION_MAX } from "../language/limits.ts";
import { BIGINT, decimalType, DOUBLE, INTEGER, type SqlType } from "../language/types.ts";
import { isInteger32, parseLong } from "../values/bigint.ts";
import { casterFor, isNumeric } from "../values/cast.ts";
import { fitDecimal, fractionDigits, integerDigits, NUMBER_PATTERN, parseDecimal } from "../values/decimal.ts";
import { abbreviate } from "../values/invalid-value.ts";
import type { Value } from "../values/value.ts";
import { attempt, type Compiled, constantOf } from "./compiled.ts";

export function literalOf(type: SqlType, value: Value): Compiled {
  const coerceLiteral = (target: SqlType): Compiled | null => {
    const converted = attempt(() => convertLiteral(value, type, target));
    return converted === undefined ? null : constantOf(target, converted);
  };
  return { ...constantOf(type, value), coerceLiteral };
}

/** The text of a string literal, otherwise undefined. */
export function literalText({ constant, coerceLiteral }: Compiled): string | undefined {
  return typeof constant === "string" && coerceLiteral !== undefined ? constant : undefined;
}

/** Null if the text is not a number, or too large for every type. */
export function numberLiteral(text: string): Compiled | null {
  if (!NUMBER_PATTERN.test(text)) return null;
  if (/e/i.test(text)) return Number.isFinite(Number(text)) ? literalOf(DOUBLE, Number(text)) : null;
  const point = text.indexOf(".");
  const long = point === -1 ? attempt(() => parseLong(text)) : undefined;
  if (long !== undefined) return literalOf(isInteger32(long) ? INTEGER : BIGINT, long);
  const value = parseDecimal(text);
  const scale = point === -1 ? 0 : text.length - point - 1;
  const precision = Math.max(1, integerDigits(value)) + scale;
  return precision > DECIMAL_PRECISION_MAX ? null : literalOf(decimalType(precision, scale), value);
}

export function compileNumber({ text, at }: ExpressionOf<"number">): Compiled {
  const literal = numberLiteral(text);
  if (literal !== null) return literal;
  const limits = `a DECIMAL has at most ${DECIMAL_PRECISION_MAX} digits, and a DOUBLE is below 1.8e308`;
  throw new SqlError(`the number ${abbreviate(text)} is out of range: ${limits}`, at);
}

function convertLiteral(value: Value, from: SqlType, to: SqlType): Value | undefined {
  if (typeof value === "string") {
    if (to.kind === "BOOLEAN") return parseBoolean(value.toLowerCase());
    if (isNumeric(to) && to.kind !== "DOUBLE") return exactNumber(parseDecimal(value.trim()), to);
  } else if (to.kind !== "STRING") {
    const isDecimal = to.kind === "DECIMAL" && isNumeric(from);
    return isDecimal ? exactNumber(parseDecimal((value as number | bigint | Big).toString()), to) : undefined;
  }
  return casterFor(from, to)?.(value);
}

function parseBoolean(text: string): boolean | undefined {
  if (text === "") return undefined;
  if ("true".startsWith(text) || "yes".startsWith(text)) return true;
  return "false".startsWith(text) || "no".startsWith(text) ? false : undefined;
}

/** Undefined if the number would be rounded. */
function exactNumber(value: Big, to: SqlType): Value | undefined {
  if (to.kind === "DECIMAL") return fractionDigits(value) > to.scale ? undefined : fitDecimal(value, to);
  if (fractionDigits(value) > 0 || integerDigits(value) > 19) return undefined;
  return casterFor(decimalType(19, 0), to)?.(value);
}
