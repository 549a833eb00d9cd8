/** Writes Connect values as JSON text. A value that would change is rejected (IO97). */
import {
  checked,
  type ConnectValue,
  DECIMAL,
  exactDigits,
  isMembers,
  jsonOf,
  type Schema,
} from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { formatDecimal } from "@vitrine/formats/decimal";
import { unscaledOf } from "@vitrine/formats/decimal-bytes";
import type { JsonOptions } from "./json-options.ts";
import { atPath, below, scaleOf, ValueError } from "./value-error.ts";

export interface WriteOptions extends Pick<JsonOptions, "isDecimalNumeric" | "replacesNull"> {
  /** Optional fields without a default are left out if they are null. */
  readonly omitsNulls?: boolean;
}

/** `digits`: the original text of a number that a double does not hold. */
export function writeValue(schema: Schema | null, value: ConnectValue, options: WriteOptions, digits?: string): string {
  return atPath(() => write(schema, value, options, digits));
}

function write(schema: Schema | null, value: ConnectValue | undefined, options: WriteOptions, digits?: string): string {
  if (value === null || value === undefined) {
    if (schema === null || (value === null && schema.optional === true && !options.replacesNull)) return "null";
    if (schema.default !== undefined && schema.default !== null) return write(schema, schema.default, options);
    if (schema.optional === true) return "null";
    throw new ValueError("is missing, but its schema requires it");
  }
  if (Array.isArray(value) && (schema === null || schema.type === "array")) {
    const items = value as readonly ConnectValue[];
    return `[${items.map((item, at) => below(at, () => write(schema?.items ?? null, item, options, exactDigits(items, String(at))))).join(",")}]`;
  }
  if (isMembers(value) && (schema === null || schema.type === "map" || schema.type === "struct")) {
    const members: string[] = [];
    const add = (name: string, of: Schema | null, member: ConnectValue | undefined) =>
      members.push(
        `${JSON.stringify(name)}:${below(name, () => write(of, member, options, exactDigits(value, name)))}`,
      );
    if (schema?.type !== "struct")
      for (const [name, member] of Object.entries(value)) add(name, schema?.values ?? null, member);
    else
      for (const { field, schema: of } of schema.fields ?? []) {
        const member = ownValue(value, field);
        const isOmitted = options.omitsNulls && (member ?? of.default ?? null) === null && of.optional === true;
        if (!isOmitted) add(field, of, member);
      }
    return `{${members.join(",")}}`;
  }
  if (digits !== undefined && (schema === null || schema.type === "float64")) return digits;
  return writeScalar(schema, value, options, digits);
}

function writeScalar(
  schema: Schema | null,
  given: ConnectValue,
  { isDecimalNumeric }: WriteOptions,
  digits?: string,
): string {
  let value = given;
  try {
    // A bigint keeps its digits even in a float field.
    if (schema !== null && !(typeof given === "bigint" && schema.type.startsWith("float")))
      value = checked(schema, given, "null", digits);
  } catch (error) {
    throw new ValueError((error as Error).message.replace(/^the value /, ""));
  }
  if (isDecimalNumeric && schema?.name === DECIMAL && value instanceof Uint8Array)
    return formatDecimal({ unscaled: unscaledOf(value), scale: scaleOf(schema) });
  if (typeof value !== "number") return jsonOf(value);
  if (!Number.isFinite(value)) throw new ValueError(`is ${value}, which JSON cannot represent as a number`);
  if (schema?.type.startsWith("int")) return Number.isSafeInteger(value) ? String(value) : String(BigInt(value));
  if (Object.is(value, -0)) return "-0.0";
  // Written out, its trailing zeros would make it another integer to a reader that keeps all digits.
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
}
