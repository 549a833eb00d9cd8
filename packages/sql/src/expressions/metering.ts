/** Reports the cost of operations whose time depends on the size of their operands (XE26). */
import type { Big } from "big.js";
import type { SqlType } from "../language/types.ts";
import { checkLength } from "../values/limits.ts";
import { ELEMENT_SIZE } from "../values/size.ts";
import type { Row, Value } from "../values/value.ts";
import { spend } from "../values/work.ts";
import type { Compiled } from "./compiled.ts";

/** Measuring the nested values could take longer than the operation, so they count as this much. */
const NESTED_UNITS = 2_048;

function costFor(type: SqlType): ((value: never) => number) | null {
  if (type.kind === "STRING" || type.kind === "BYTES") return (value: string | Uint8Array) => value.length;
  // Multiplication and division are quadratic.
  if (type.kind === "DECIMAL") return (value: Big) => value.c.length * type.precision;
  if (type.kind === "STRUCT") return () => NESTED_UNITS;
  if (type.kind === "MAP") return (map: ReadonlyMap<Value, Value>) => NESTED_UNITS + ELEMENT_SIZE * map.size;
  if (type.kind !== "ARRAY") return null;
  const nestedUnits = costFor(type.item) === null ? 0 : NESTED_UNITS;
  return (items: Row) => nestedUnits + ELEMENT_SIZE * items.length;
}

/** Charges for the operation that receives this operand. */
export function metered(operand: Compiled): Compiled {
  const costOf = costFor(operand.type);
  if (costOf === null) return operand;
  const { evaluate } = operand;
  return {
    ...operand,
    evaluate: (row) => {
      const value = evaluate(row);
      if (value !== null) spend(costOf(value as never));
      return value;
    },
  };
}

/** Encoding and escaping lengthen a value by a small factor, which nested calls would multiply. */
export function lengthChecked(result: Compiled): Compiled {
  const { type, evaluate, constant } = result;
  if (constant !== undefined || (type.kind !== "STRING" && type.kind !== "BYTES")) return result;
  return {
    type,
    evaluate: (row) => {
      const value = evaluate(row) as string | Uint8Array | null;
      if (value !== null) checkLength(value.length);
      return value;
    },
  };
}
