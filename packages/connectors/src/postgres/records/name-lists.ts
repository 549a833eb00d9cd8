/** Debezium's lists of regular expressions. They match whole names and ignore case. */
import { javaPattern, javaPatternError } from "@vitrine/connect/plugin";

/** A comma that is escaped or inside brackets of any kind belongs to its expression. */
function splitPatterns(list: string): string[] {
  const patterns = [""];
  let depth = 0;
  for (const [token] of list.matchAll(/\\.|\[(?:\\.|[^\\\]])*\]|./gs)) {
    if (token === "(" || token === "{") depth += 1;
    if (token === ")" || token === "}") depth -= 1;
    patterns.push(token === "," && depth <= 0 ? "" : patterns.pop()! + token);
  }
  return patterns.map((pattern) => pattern.trim()).filter((pattern) => pattern !== "");
}

export function listError(list: string): string | null {
  return splitPatterns(list).map(javaPatternError).find(Boolean) ?? null;
}

export function listMatcher(list: string): (name: string) => boolean {
  const patterns = splitPatterns(list).map((pattern) => javaPattern(pattern, { ignoreCase: true }));
  return (name) => patterns.some((pattern) => pattern.matches(name));
}

export function unmatchedPatterns(list: string, names: readonly string[]): string[] {
  return splitPatterns(list).filter((pattern) => !names.some(listMatcher(pattern)));
}

/** An empty include list includes everything. */
export function listFilter(included: string, excluded: string): (name: string) => boolean {
  const [isIncluded, isExcluded] = [listMatcher(included), listMatcher(excluded)];
  return (name) => (included === "" || isIncluded(name)) && !isExcluded(name);
}

/** `message.key.columns`, `table:a,b;other:c`, as one expression per qualified column name, in key order. */
export function keyColumnPatterns(setting: string): string[] {
  return setting
    .split(";")
    .filter((entry) => entry.trim() !== "")
    .flatMap((entry) => {
      const [, table, columns] = /^([^:]+):([^:]+)$/.exec(entry.trim()) ?? [];
      if (columns === undefined) throw new Error(`${entry} is not of the form schema.table:column,column`);
      return splitPatterns(columns).map((column) => `(?:${table!.trim()})\\.(?:${column})`);
    });
}

export function keyColumnsError(setting: string): string | null {
  try {
    return listError(keyColumnPatterns(setting).join(","));
  } catch (error) {
    return (error as Error).message;
  }
}
