/** Bounds the compile cache in the user's home, which outlives the installations that fill it. */

// Not imported, for the reason in installation.ts.
const { mkdirSync, readdirSync, rmSync, statSync, utimesSync } = process.getBuiltinModule("node:fs");
const { dirname, join } = process.getBuiltinModule("node:path");

export const CACHED_INSTALLATIONS_MAX = 8;

/** Marks an installation's directory as used, and deletes the least recently used of those beside it. */
export function retainCompileCache(dir: string): void {
  try {
    mkdirSync(dir, { recursive: true });
    utimesSync(dir, new Date(), new Date());
    const others = readdirSync(dirname(dir))
      .map((name) => join(dirname(dir), name))
      .filter((path) => path !== dir)
      .map((path) => ({ path, usedMs: statSync(path).mtimeMs }))
      .toSorted((one, other) => other.usedMs - one.usedMs);
    for (const { path } of others.slice(CACHED_INSTALLATIONS_MAX - 1)) rmSync(path, { recursive: true, force: true });
  } catch {
    // The home may be read-only, or another process may be pruning. Vitrine also runs without a cache.
  }
}
