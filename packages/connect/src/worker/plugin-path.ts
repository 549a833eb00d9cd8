/**
 * Finds the modules in `connect.plugin.path`: plugin files, and packages that list their plugins under `connect` in
 * package.json.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

const MODULE = /^(?!.*\.(?:test|spec|d)\.[mc]?[jt]s$).+\.m?[jt]s$/;

export interface FoundModules {
  /** Each URL includes the modification time, so that a changed file is reloaded. */
  readonly modules: readonly string[];
  /** Error messages for unreadable paths. */
  readonly errors: readonly string[];
}

export function modulesOfPath(directories: readonly string[]): FoundModules {
  const modules: string[] = [];
  const errors: string[] = [];
  const scan = (path: string, depth: number) => {
    try {
      const stats = statSync(path);
      if (stats.isFile()) {
        if (MODULE.test(path)) modules.push(`${pathToFileURL(path).href}?changed=${Math.trunc(stats.mtimeMs)}`);
        return;
      }
      const named = depth > 0 ? packageModules(path) : null;
      if (named !== null) for (const name of named) scan(join(path, name), 2);
      // Scoped packages are one level deeper.
      else if (depth === 0 || path.includes("@"))
        for (const name of readdirSync(path).toSorted()) if (!name.startsWith(".")) scan(join(path, name), depth + 1);
    } catch (error) {
      errors.push(`plugin.path: ${path} cannot be read: ${(error as Error).message}`);
    }
  };
  for (const directory of directories) scan(resolve(directory), 0);
  return { modules, errors };
}

/** Returns null unless the directory is a plugin package. */
function packageModules(directory: string): readonly string[] | null {
  let text: string;
  try {
    text = readFileSync(join(directory, "package.json"), "utf8");
  } catch {
    return null;
  }
  const { connect } = JSON.parse(text) as { readonly connect?: unknown };
  if (connect === undefined) return null;
  const names: readonly unknown[] = Array.isArray(connect) ? connect : [connect];
  if (names.every((name) => typeof name === "string")) return names;
  throw new Error('"connect" in its package.json must be a file name or an array of file names');
}
