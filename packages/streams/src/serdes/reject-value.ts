import { shown } from "../values.ts";

export function rejectValue(serde: string, value: unknown, fix: string): never {
  throw new TypeError(`serdes.${serde}() cannot serialize ${shown(value)}: ${fix}`);
}
