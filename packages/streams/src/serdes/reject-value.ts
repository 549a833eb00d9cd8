import { inspect } from "node:util";

export function rejectValue(serde: string, value: unknown, fix: string): never {
  const shown = inspect(value, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity });
  throw new TypeError(`serdes.${serde}() cannot serialize ${shown.slice(0, 200)}: ${fix}`);
}
