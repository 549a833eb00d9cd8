/** The size of a value: an estimate of its bytes, in memory or serialized (XE27). */
import type { Big } from "big.js";
import { LimitError } from "./limit-error.ts";
import type { Row, Value } from "./value.ts";

/** The size limit of a row, and of a computed ARRAY, MAP or STRUCT. */
export const SIZE_MAX = 64_000_000;
export const ELEMENT_SIZE = 8;

/** Stops counting above the limit, because shared elements can make a small value count as huge. */
export function sizeOf(value: Value, limit = SIZE_MAX): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  let size = 0;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && size <= limit; at++)
      size += ELEMENT_SIZE + sizeOf((value as Row)[at]!, limit - size);
  } else if (value instanceof Map) {
    for (const [key, item] of value as ReadonlyMap<Value, Value>) {
      size += 2 * ELEMENT_SIZE + sizeOf(key) + sizeOf(item, limit - size);
      if (size > limit) break;
    }
  } else size = value instanceof Uint8Array ? value.length : ELEMENT_SIZE * (value as Big).c.length;
  return size;
}

export function tooLarge(what: string): LimitError {
  return new LimitError(`${what} would be larger than ${SIZE_MAX / 1e6} MB; use fewer or smaller values`);
}
