/** How the names in data and schemas relate to the names of columns and struct fields (XF1, XF14). */
import { ValueError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Field } from "../language/types.ts";

/** The names of pseudo-columns, and that of an inferred key. */
const SYSTEM_NAMES = new Set(["ROWKEY", "ROWTIME", "ROWPARTITION", "ROWOFFSET", "WINDOWSTART", "WINDOWEND"]);

/** For each field, the index of the name that supplies it, or -1. */
export function matchNames(fields: readonly Field[], names: readonly string[]): number[] {
  const exact = new Map(names.map((name, index) => [name, index]));
  const taken = new Set(fields.map((field) => field.name));
  const folded = new Map<string, number>();
  for (const [index, name] of names.entries())
    if (!taken.has(name) && !folded.has(name.toUpperCase())) folded.set(name.toUpperCase(), index);
  return fields.map(({ name }) => {
    if (exact.has(name)) return exact.get(name)!;
    const index = folded.get(name.toUpperCase()) ?? -1;
    folded.delete(name.toUpperCase());
    return index;
  });
}

/** Upper case, so that queries need no quotes. Names that differ only in case retain their spelling. */
export function withUpperCaseNames(fields: readonly Field[]): Field[] {
  const groups = Map.groupBy(fields, (field) => field.name.toUpperCase());
  return fields.map(({ name, type }) => ({
    name: groups.get(name.toUpperCase())!.length === 1 ? name.toUpperCase() : name,
    type,
  }));
}

/** A field that is named like a pseudo-column becomes a column in lower case, which still matches the data. */
export function withoutSystemNames(fields: readonly Field[]): Field[] {
  const names = new Set(fields.map((field) => field.name));
  return fields.flatMap(({ name, type }) => {
    if (!SYSTEM_NAMES.has(name)) return [{ name, type }];
    return names.has(name.toLowerCase()) ? [] : [{ name: name.toLowerCase(), type }];
  });
}

/** Adds the field's name to a `ValueError`. */
export function inField(name: string, error: unknown): unknown {
  return error instanceof ValueError ? new ValueError(`${formatName(name)}: ${error.message}`) : error;
}
