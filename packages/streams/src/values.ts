/** Shows and compares the application's keys and values. The deterministic modules reach Node's functions only here. */
import { inspect, isDeepStrictEqual } from "node:util";

/** Shortened, for an error message. */
export function shown(value: unknown): string {
  return inspect(value, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity }).slice(0, 200);
}

export function isSameValue(a: unknown, b: unknown): boolean {
  return a === b || isDeepStrictEqual(a, b);
}

export function printRecord(label: string, key: unknown, value: unknown): void {
  const text = (part: unknown) =>
    typeof part === "string" ? part : inspect(part, { depth: null, breakLength: Infinity, compact: true });
  process.stdout.write(`[${label}]: ${text(key)}, ${text(value)}\n`);
}
