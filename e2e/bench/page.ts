/** Generates the benchmark tables of the manual and the README from results.ndjson. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { markdownTable, replaceSection } from "../tools/docs/marked-section.ts";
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
  const common = replaceSection(replaceSection(page, "summary", summaryTable(results)), "runs", runsTable(results));
  return results.reduce((text, result) => replaceSection(text, result.name, sectionOf(result)), common);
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
  const runs = Map.groupBy(results, ({ commit, machine }) => {
    return `Commit \`${commit}\` on ${machine.cpu}, ${machine.cores} cores, ${machine.memoryGib} GiB, Node ${machine.node}`;
  });
  return Array.from(runs, ([run, ofRun]) => {
    const rows = ofRun.map(({ command, startedAt, tookSeconds, machine }) => [
      `\`${command}\``,
      startedAt.slice(0, "yyyy-mm-dd".length),
      cell(tookSeconds),
      cell(machine.busyCores),
    ]);
    return `${run}:\n\n${markdownTable(["Command", "Date", "Duration s", "Busy cores before"], rows, 2)}`;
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

/** Keeps the last result of every benchmark and rewrites the page and the README. */
export function keepResults(fresh: readonly BenchResult[]): void {
  const retained = readResults().filter((old) => !fresh.some((result) => result.name === old.name));
  const all = [...retained, ...fresh].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  writeFileSync(RESULTS_FILE, all.map((result) => `${JSON.stringify(result)}\n`).join(""));
  writeFileSync(PAGE_FILE, renderPage(readFileSync(PAGE_FILE, "utf8"), all));
  writeFileSync(README_FILE, renderReadme(readFileSync(README_FILE, "utf8"), all));
}
