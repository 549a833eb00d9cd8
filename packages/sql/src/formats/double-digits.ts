/** Whether a DOUBLE keeps the digits of a JSON number, so that an inferred type never changes a value (XQ8). */
import { hasRoundedNumber, MAY_BE_ROUNDED } from "@vitrine/formats/json";
import { Big } from "big.js";

const EACH_LONG_NUMBER = new RegExp(MAY_BE_ROUNDED, "g");
const JSON_NUMBER = /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** The limit of `toPrecision`. */
const PRINTED_DIGITS_MAX = 100;

export const isIntegerText = (text: string) => /^-?\d+$/.test(text);

/**
 * A fraction fits if it is a double in print, with any number of digits: C writes the double 0.1 as
 * 0.10000000000000001. No double is printed as 12345678901234567.89.
 */
export function fitsDouble(text: string): boolean {
  const double = Number(text);
  if (isIntegerText(text)) return Number.isSafeInteger(double);
  if (String(double) === text) return true;
  if (!Number.isFinite(double)) return false;
  const exact = new Big(text);
  if (exact.eq(String(double))) return true;
  const halfOfLastPlace = `5e${exact.e - exact.c.length}`;
  // Subtraction would expand the zeros of a number such as 1e-999999999.
  return double !== 0 && exact.minus(double.toPrecision(PRINTED_DIGITS_MAX)).abs().lte(halfOfLastPlace);
}

/** Whether any fraction in the JSON text does not fit. It may also be true for one inside a string. */
export function mayHaveRoundedFraction(json: string): boolean {
  return (
    hasRoundedNumber(json) &&
    json
      .matchAll(EACH_LONG_NUMBER)
      .some(([, text]) => !isIntegerText(text!) && JSON_NUMBER.test(text!) && !fitsDouble(text!))
  );
}
