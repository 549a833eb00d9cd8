/** Exact comparison of JSON numbers of any precision. */

/** A JSON number with more digits than a double can hold. */
export class LongNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const DECIMAL = /^(-?)(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

export function isDecimal(text: string): boolean {
  return DECIMAL.test(text);
}

/** Below zero where `left` is less. Both are decimals. */
export function compareDecimals(left: string, right: string): number {
  const [a, b] = [Number(left), Number(right)];
  // Rounding keeps the order, so only what is rounded to the same may differ still.
  if (a !== b) return a < b ? -1 : 1;
  if (left === right) return 0;
  const [one, other] = [partsOf(left), partsOf(right)];
  if (one.sign !== other.sign) return one.sign < other.sign ? -1 : 1;
  if (one.exponent !== other.exponent) return one.exponent < other.exponent ? -one.sign : one.sign;
  return one.digits === other.digits ? 0 : one.digits < other.digits ? -one.sign : one.sign;
}

/** 0.digits times ten to the power of `exponent`, without zeros at either end. */
function partsOf(text: string): { readonly sign: number; readonly digits: string; readonly exponent: number } {
  const [, minus, whole = "", fraction = "", power = "0"] = DECIMAL.exec(text)!;
  const all = whole + fraction;
  const begin = all.search(/[1-9]/);
  if (begin < 0) return { sign: 0, digits: "", exponent: 0 };
  let end = all.length;
  while (all[end - 1] === "0") end--;
  return { sign: minus === "" ? 1 : -1, digits: all.slice(begin, end), exponent: whole.length - begin + Number(power) };
}
