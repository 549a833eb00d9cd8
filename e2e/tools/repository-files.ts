/** The repository's files, for the tests that enforce rules on all of them. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

export const SOURCE = /\.(?:ts|tsx)$/;

function filesUnder(directory: string): string[] {
  const found: string[] = [];
  for (const name of readdirSync(directory)) {
    if (["node_modules", "dist", ".cache", ".git", "test-results"].includes(name)) continue;
    const path = join(directory, name);
    if (statSync(path).isDirectory()) found.push(...filesUnder(path));
    else found.push(path);
  }
  return found;
}

export const files = ["packages", "apps", "e2e"].flatMap((top) => filesUnder(join(ROOT, top)));
export const sources = files.filter((path) => SOURCE.test(path)).map((path) => relative(ROOT, path));
export const isTest = (path: string) =>
  /\.(?:test|contract)\.ts$/.test(path) || /\/(?:test|testdata|bench)\//.test(path);
export const isGenerated = (path: string) => path.includes("/gen/");
export const text = (path: string) => readFileSync(join(ROOT, path), "utf8");
export const withoutComments = (source: string) =>
  source.replaceAll(/\/\*[\s\S]*?\*\//g, "").replaceAll(/(^|\s)\/\/.*$/gm, "$1");
