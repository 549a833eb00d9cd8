/** Which lines are mutated, and which test files may detect it. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../run-command.ts";
import { findTestFiles, suiteOf, tierOf } from "../runner/tiers.ts";

export type LineRange = readonly [first: number, last: number];
export type SelectedLines = ReadonlyMap<string, readonly LineRange[]>;

const ALL_LINES: LineRange = [1, Infinity];
const NOT_SOURCE = /\.(?:test|spec|contract|config|d)\.ts$|\/(?:tests?|generated)\//;

export const packageOf = (path: string) => /^(?:apps|packages)\/[^/]+|^[^/]+/.exec(path)![0];
const isSource = (path: string) => /\.tsx?$/.test(path) && !NOT_SOURCE.test(path);
const isWithin = (path: string, parent: string) => `${path}/`.startsWith(parent.replace(/\/?$/, "/"));

function git(...args: string[]): string {
  return execFileSync("git", args, { cwd: ROOT, encoding: "utf8", maxBuffer: 2 ** 28, stdio: "pipe" });
}

function listFiles(...flags: string[]): string[] {
  const paths = git("ls-files", "-z", "--exclude-standard", ...flags).split("\0");
  return paths.filter((path) => path !== "" && existsSync(join(ROOT, path)));
}

/** Includes files that are not committed yet. */
export const checkoutFiles = () => listFiles("--cached", "--others");

/** The added and changed lines of each file in a diff without context lines. */
export function changedLines(diff: string): Map<string, LineRange[]> {
  const lines = new Map<string, LineRange[]>();
  for (const section of diff.split(/^diff --git /m)) {
    const path = /^\+\+\+ b\/([^\t\n]+)/m.exec(section)?.[1];
    const ranges = [...section.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)]
      .filter(([, , count]) => count !== "0")
      .map(([, first, count = 1]): LineRange => [Number(first), Number(first) + Number(count) - 1]);
    if (path !== undefined && ranges.length > 0) lines.set(path, ranges);
  }
  return lines;
}

function linesChangedSince(commit: string): SelectedLines {
  const format = ["--unified=0", "--no-color", "--no-ext-diff", "--dst-prefix=b/"];
  const lines = changedLines(git("diff", ...format, "--end-of-options", commit, "--"));
  for (const path of listFiles("--others")) lines.set(path, [ALL_LINES]);
  return new Map([...lines].filter(([path]) => isSource(path)));
}

/** A target is a folder, a file, `FILE:LINE` or `FILE:FIRST-LAST`. */
export function selectLines(targets: readonly string[], since: string | undefined): SelectedLines {
  if (targets.length === 0) return linesChangedSince(since ?? "HEAD");
  const changed = since === undefined ? undefined : linesChangedSince(since);
  const sources = checkoutFiles().filter(isSource);
  const lines = new Map<string, LineRange[]>();
  for (const target of targets) {
    const [, parent = "", first = 1, last] = /^(?:\.\/)?(.*?)(?::(\d+)(?:-(\d+))?)?$/s.exec(target)!;
    const [from, to] = first === 1 ? ALL_LINES : [Number(first), Number(last ?? first)];
    const paths = sources.filter((path) => isWithin(path, parent));
    if (paths.length === 0) throw new Error(`'${parent}' has no source file; use a path from the repository's root`);
    if (from > Math.min(to, readFileSync(join(ROOT, paths[0]!), "utf8").split("\n").length))
      throw new Error(`'${target}' selects no line; use FILE:FIRST-LAST with lines that the file has`);
    for (const path of paths) {
      const ranges = (changed === undefined ? [ALL_LINES] : (changed.get(path) ?? []))
        .map(([start, end]): LineRange => [Math.max(start, from), Math.min(end, to)])
        .filter(([start, end]) => start <= end);
      if (ranges.length > 0) lines.set(path, [...(lines.get(path) ?? []), ...ranges]);
    }
  }
  return lines;
}

/** The product's source files below `targets`, or all of them. */
export function productLines(targets: readonly string[]): SelectedLines {
  const lines = selectLines(targets.length > 0 ? targets : ["apps", "packages"], undefined);
  return new Map([...lines].filter(([path]) => /^(?:apps|packages)\/[^/]+\/src\//.test(path)));
}

/** A package's own name, followed by the names of its dependencies. */
function packageNames(folder: string): string[] {
  const path = join(ROOT, folder, "package.json");
  if (!existsSync(path)) return [];
  const manifest = JSON.parse(readFileSync(path, "utf8")) as {
    name: string;
    dependencies?: object;
    devDependencies?: object;
  };
  return [manifest.name, ...Object.keys({ ...manifest.dependencies, ...manifest.devDependencies })];
}

/** Without `parents`, the unit tests of the mutated packages and of the packages that depend on them directly. */
export function selectTestFiles(parents: readonly string[], lines: SelectedLines): string[] {
  const files = findTestFiles().filter((path) => suiteOf(path) === "unit" && tierOf(path) !== "long");
  const unknown = parents.find((parent) => !files.some((path) => isWithin(path, parent)));
  if (unknown !== undefined) throw new Error(`'${unknown}' has no unit test; use a path from the repository's root`);
  if (parents.length > 0) return files.filter((path) => parents.some((parent) => isWithin(path, parent)));
  const mutated = new Set([...lines.keys()].map((path) => packageNames(packageOf(path))[0]));
  return files.filter((path) => packageNames(packageOf(path)).some((name) => mutated.has(name)));
}
