/** What the Avro encoder accepts: JSON, plus forms for values that a JavaScript number or string would change. */
import { ExactNumber } from "../json/exact-number.ts";
import { exactInteger, hasRoundedNumber, MAY_BE_ROUNDED, parseWithNumbers } from "../json/parse.ts";
import { isPlainObject } from "../json/stringify.ts";

/** A JSON number with more digits, or a larger exponent, than a double holds. */
export class Numeral extends ExactNumber {
  /** Error messages show it in quotes. */
  override toJSON(): string {
    return this.text;
  }
}

/** A decimal as Connect holds it. It is rescaled if the Avro type has another scale. */
export class ScaledBytes {
  readonly bytes: Uint8Array;
  readonly scale: number;

  constructor(bytes: Uint8Array, scale: number) {
    this.bytes = bytes;
    this.scale = scale;
  }
}

export type AvroInput =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Numeral
  | ScaledBytes
  | readonly AvroInput[]
  | AvroMembers;

export type AvroMembers = { readonly [name: string]: AvroInput };

export function isMembers(value: AvroInput): value is AvroMembers {
  return isPlainObject(value) && !(value instanceof Numeral || value instanceof ScaledBytes);
}

/**
 * `plain`: a union is its value, or names its branch. `named`: `{"long": 7}` always names a branch.
 * `native`: as `plain`, but bytes must be a Uint8Array, so that a string is never taken for them.
 */
export type InputForm = "plain" | "named" | "native";

/** Throws SyntaxError as `JSON.parse` does. */
export function parseAvroInput(json: string): AvroInput {
  if (!hasRoundedNumber(json)) return JSON.parse(json) as AvroInput;
  return parseWithNumbers(json, (source, double) => {
    if (!MAY_BE_ROUNDED.test(source)) return double;
    return exactInteger(source, double) ?? (String(double) === source ? double : new Numeral(source));
  }) as AvroInput;
}
