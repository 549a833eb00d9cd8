import { formatBytes } from "./numbers.ts";
import { formatRetention } from "./time.ts";

/** A setting's value with a unit: `604800000` for `retention.ms` is `7 d`. Empty if no conversion is needed. */
export function readableSetting(name: string, value: string): string {
  if (!/^-?\d{4,19}$/.test(value) && value !== "-1") return "";
  const number = Number(value);
  if (!Number.isSafeInteger(number)) return "no limit";
  if (name.endsWith(".ms")) return number === -1 && !name.startsWith("retention") ? "" : formatRetention(number);
  if (name.endsWith(".bytes")) return number === -1 ? "no limit" : formatBytes(number);
  return "";
}
