/** Settings that list Java regular expressions for whole names: tables, topics, groups. */
import { javaPattern, javaPatternError } from "@vitrine/connect/plugin";

/** Whether a whole name matches one of the patterns. */
export function matcher(patterns: readonly string[]): (name: string) => boolean {
  const compiled = patterns.map((pattern) => javaPattern(pattern));
  return (name) => compiled.some(({ matches }) => matches(name));
}

/** The error of the first invalid pattern in a comma-separated list, or null. */
export function patternsError(list: string): string | null {
  const errors = list.split(",").map((pattern) => javaPatternError(pattern.trim()));
  return errors.find((error) => error !== null) ?? null;
}
