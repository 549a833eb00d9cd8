/** Errors with the path of a value, which is collected only when one is thrown. */
import type { Schema } from "@vitrine/connect/plugin";
import { SCALE_MAX } from "@vitrine/formats/decimal";

/** Its message follows the path: `is missing`. */
export class ValueError extends Error {
  path = "";
}

export function below<Result>(key: string | number, convert: () => Result): Result {
  try {
    return convert();
  } catch (error) {
    if (error instanceof ValueError) error.path = `/${key}${error.path}`;
    throw error;
  }
}

export function atPath<Result>(convert: () => Result): Result {
  try {
    return convert();
  } catch (error) {
    throw error instanceof ValueError ? new Error(`${error.path || "the value"} ${error.message}`) : error;
  }
}

export function scaleOf({ parameters }: Schema): number {
  const scale = Number(parameters?.["scale"]);
  if (Number.isInteger(scale) && Math.abs(scale) <= SCALE_MAX) return scale;
  throw new ValueError("is a Decimal whose schema has no valid scale parameter");
}
