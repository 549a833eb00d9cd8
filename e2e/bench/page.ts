/** Generates the benchmark tables of the manual and the README from results.ndjson. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hasSection, markdownTable, replaceSection } from "../tools/docs/marked-section.ts";
import { ROOT } from "../tools/run-command.ts";
import { cell, comparedWorkloads, comparisonTable } from "./comparison-tables.ts";
import type { BenchResult, BenchRow } from "./result.ts";
import { summaryTable } from "./summary-table.ts";
import { describeWarmUps } from "./warm-up.ts";

export const RESULTS_FILE = join(ROOT, "e2e/bench/results.ndjson");
export const PAGE_FILE = join(ROOT, "apps/docs/reference/benchmarks.md");
export const README_FILE = join(ROOT, "README.md");

/** Replaces each generated section of the page. */
export function renderPage(page: string, results: readonly BenchResult[]): string {
  const sections = results.map((result) => [result.name, sectionOf(result)] as const);
  return [...sections, ["runs", runsTable(results)] as const]
    .filter(([name]) => hasSection(page, name))
    .reduce((text, [name, content]) => replaceSection(text, name, content), page);
}

function sectionOf({ method, warmUps, rows }: BenchResult): string {
  const workloads = comparedWorkloads(rows);
  const figures = workloads.length > 0 ? comparisonTable(workloads) : table(rows);
  return [method, ...(warmUps ? [describeWarmUps(warmUps)] : []), figures].join("\n\n");
}

export function renderReadme(readme: string, results: readonly BenchResult[]): string {
  return replaceSection(readme, "figures", summaryTable(results));
}

function runsTable(results: readonly BenchResult[]): string {
  for (const { name, command } of results) {
    if (!`${command} `.startsWith(`pnpm bench ${name} `))
      throw new Error(`the command of ${name}, "${command}", runs another benchmark; record ${name} with --write`);
  }
  const runs = Map.groupBy(
    results,
    ({ machine }) => `${machine.cpu}, ${machine.cores} cores, ${machine.memoryGib} GiB`,
  );
  return Array.from(runs, ([hardware, ofHardware]) => {
    const rows = ofHardware.map(({ command, commit, machine, tookSeconds }) => [
      `\`${command}\``,
      `\`${commit}\``,
      machine.node,
      cell(tookSeconds),
    ]);
    return `On ${hardware}:\n\n${markdownTable(["Command", "Commit", "Node", "Duration s"], rows, 3)}`;
  }).join("\n\n");
}

function table(measured: readonly BenchRow[]): string {
  const columns = [...new Set(measured.flatMap((row) => Object.keys(row.figures)))];
  const rows = measured.map((row) => [row.shape, ...columns.map((column) => cell(row.figures[column]))]);
  return markdownTable(["", ...columns], rows, 1);
}

export function readResults(): BenchResult[] {
  try {
    return readFileSync(RESULTS_FILE, "utf8")
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as BenchResult);
  } catch {
    return [];
  }
}

/** Why a result must not replace the stored one; null if it may. */
export function reasonNotToKeep({ rows, method }: BenchResult): string | null {
  // A benchmark that lacks a prerequisite has no rows, and names the prerequisite as its method.
  if (rows.length === 0) return method;
  const missed = rows.find(({ shape }) => shape.includes("(void"));
  return missed ? `An open loop measured its backlog instead of a latency: ${missed.shape}` : null;
}

/** Keeps the last result of every benchmark and rewrites the page and the README. */
export function keepResults(fresh: readonly BenchResult[]): void {
  const retained = readResults().filter((old) => !fresh.some((result) => result.name === old.name));
  const all = [...retained, ...fresh].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  writeFileSync(RESULTS_FILE, all.map((result) => `${JSON.stringify(result)}\n`).join(""));
  writeFileSync(PAGE_FILE, renderPage(readFileSync(PAGE_FILE, "utf8"), all));
  writeFileSync(README_FILE, renderReadme(readFileSync(README_FILE, "utf8"), all));
}
