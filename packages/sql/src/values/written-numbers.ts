/**
 * Arithmetic on doubles that stand for the decimal numbers in a JSON text (XE43).
 *
 * The double 1.15 is slightly less than 1.15, so `1.15 * 100` is 114.99999999999999, and its FLOOR is a cent short.
 * Here the operands first become the integers 115 and 100. Their product is exact, and one division by 100 then gives
 * the double that is nearest to the decimal result. If the integers would not be exact, IEEE 754's result applies.
 */
import type { ArithmeticOperator } from "../language/expression.ts";

/** Two of them multiplied are at most 1e18, and every power of ten up to 1e22 is exact. */
const UNITS_PER_ONE = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
/** No two decimals of 15 digits have the same double. The sum of two such integers is still exact. */
const UNITS_MAX = 1e15;

/** `value * unitsPerOne` as an integer: 115 for 1.15 and 100. NaN if it is no integer, or has over 15 digits. */
export function unitsOf(value: number, unitsPerOne: number): number {
  const units = Math.round(value * unitsPerOne);
  return units / unitsPerOne === value && Math.abs(units) < UNITS_MAX ? units : NaN;
}

/** The least power of ten that makes the value an integer, or NaN. */
function unitsPerOneOf(value: number): number {
  for (const unitsPerOne of UNITS_PER_ONE) if (!Number.isNaN(unitsOf(value, unitsPerOne))) return unitsPerOne;
  return NaN;
}

type Operation = (a: number, b: number) => number;

/** `exact` gets both operands in the units of the one with more decimal places. */
function inCommonUnits(plain: Operation, exact: (a: number, b: number, unitsPerOne: number) => number): Operation {
  return (a, b) => {
    const unitsPerOne = Math.max(unitsPerOneOf(a), unitsPerOneOf(b));
    const result = exact(unitsOf(a, unitsPerOne), unitsOf(b, unitsPerOne), unitsPerOne);
    return Number.isNaN(result) ? plain(a, b) : result;
  };
}

const additive = (plain: Operation) => inCommonUnits(plain, (a, b, unitsPerOne) => plain(a, b) / unitsPerOne);
const divide: Operation = (a, b) => a / b;

function multiply(a: number, b: number): number {
  const aPerOne = unitsPerOneOf(a);
  const bPerOne = unitsPerOneOf(b);
  const product = unitsOf(a, aPerOne) * unitsOf(b, bPerOne);
  return Number.isSafeInteger(product) ? product / (aPerOne * bPerOne) : a * b;
}

export const WRITTEN_OPERATIONS: Readonly<Record<ArithmeticOperator, Operation>> = {
  "+": additive((a, b) => a + b),
  "-": additive((a, b) => a - b),
  "%": additive((a, b) => a % b),
  "*": multiply,
  "/": inCommonUnits(divide, divide),
};
