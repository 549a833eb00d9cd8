/**
 * Exact sums of doubles, after Shewchuk: a sum is a short list of doubles whose bits do not overlap, smallest first.
 * Removing a row from a table therefore leaves no rounding error, and the order of records does not matter.
 */
import { arrayType, DOUBLE } from "../../language/types.ts";

export type Expansion = number[];

export const EXPANSION_TYPE = arrayType(DOUBLE);

const SPLITTER = 2 ** 27 + 1;

/** The term and the result must be finite. */
export function addTerm(sum: Expansion, term: number): void {
  let carry = term;
  let length = 0;
  // An iterator over an array that is being written takes several times as long.
  for (let at = 0, count = sum.length; at < count; at++) {
    const part = sum[at]!;
    const high = carry + part;
    const low = Math.abs(carry) < Math.abs(part) ? carry - (high - part) : part - (high - carry);
    if (low !== 0) sum[length++] = low;
    carry = high;
  }
  if (carry !== 0) sum[length++] = carry;
  while (sum.length > length) sum.pop();
}

export function addExpansion(sum: Expansion, other: Expansion): void {
  for (const term of other) addTerm(sum, term);
}

/** The upper 26 bits. The product of two such halves is exact. */
function upperHalf(value: number): number {
  const scaled = SPLITTER * value;
  return scaled - (scaled - value);
}

export function addProduct(sum: Expansion, a: number, b: number): void {
  const product = a * b;
  const aHigh = upperHalf(a);
  const bHigh = upperHalf(b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  const error = aLow * bLow - (product - aHigh * bHigh - aLow * bHigh - aHigh * bLow);
  if (error !== 0) addTerm(sum, error);
  addTerm(sum, product);
}

/** The nearest double. */
export function roundExpansion(sum: Expansion): number {
  let total = 0;
  for (let index = sum.length - 1; index >= 0; index--) {
    const part = sum[index] ?? 0;
    const high = total + part;
    const low = part - (high - total);
    total = high;
    if (low === 0) continue;
    // If the addition was a tie, the next part decides it.
    const isPastTie = index > 0 && Math.sign(sum[index - 1] ?? 0) === Math.sign(low);
    return isPastTie && high + 2 * low - high === 2 * low ? high + 2 * low : high;
  }
  return total;
}
