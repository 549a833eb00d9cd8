/** Generates the benchmark tables of the manual, the README and components.md, and the plot, from results.ndjson. */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { hasSection, markdownTable, replaceSection } from "../tools/docs/marked-section.ts";
import { ROOT } from "../tools/run-command.ts";
import { cell, comparedWorkloads, comparisonTable } from "./comparison-tables.ts";
import { latencyPlot, PLOT_DESCRIPTION } from "./latency-plot.ts";
import { latencyTable, pointOfRow } from "./latency-points.ts";
import type { BenchResult, BenchRow } from "./result.ts";
import { summaryTable } from "./summary-table.ts";
import { describeWarmUps } from "./warm-up.ts";

export const RESULTS_FILE = join(ROOT, "e2e/bench/results.ndjson");
export const PAGE_FILE = join(ROOT, "apps/docs/reference/benchmarks.md");
export const COMPONENTS_FILE = join(ROOT, "e2e/bench/components.md");
export const PLOT_FILE = join(ROOT, "apps/docs/images/latency.svg");
export const README_FILE = join(ROOT, "README.md");

const PLOTTED_BENCH = "latency";
/** The benchmarks that compare Vitrine with a JVM under sustained load. */
const WARM_UP_SENSITIVE = /^(?:kafka.*|latency|security|share|streams|write-cost)$/;

/** Replaces each generated section of the page. */
export function renderPage(page: string, results: readonly BenchResult[]): string {
  const common = replaceSection(replaceSection(page, "summary", summaryTable(results)), "runs", runsTable(results));
  return renderResults(common, results);
}

/** Skips the results that the page has no section for. A test checks that one of the two pages shows each. */
function renderResults(page: string, results: readonly BenchResult[]): string {
  const shown = results.filter(({ name }) => hasSection(page, name));
  return shown.reduce(
    (text, result) =>
      replaceSection(text, result.name, [result.method, ...warmUpNotes(result), figuresOf(result)].join("\n\n")),
    page,
  );
}

function warmUpNotes({ name, warmUps, startedAt }: BenchResult): string[] {
  if (warmUps !== undefined) return [describeWarmUps(warmUps)];
  if (!WARM_UP_SENSITIVE.test(name)) return [];
  return [
    `**Fixed warm-up** (run of ${dateOf(startedAt)}): the JVM may not have reached its full speed, so these figures ` +
      "do not establish a lead for Vitrine.",
  ];
}

const dateOf = (timestamp: string) => timestamp.slice(0, "yyyy-mm-dd".length);

function figuresOf({ name, rows }: BenchResult): string {
  if (name === PLOTTED_BENCH)
    return `![${PLOT_DESCRIPTION}](../images/${basename(PLOT_FILE)})\n\n${latencyTable(rows.map(pointOfRow))}`;
  const workloads = comparedWorkloads(rows);
  return workloads.length > 0 ? comparisonTable(workloads) : table(rows);
}

export function renderPlot(results: readonly BenchResult[]): string {
  return latencyPlot(results.find(({ name }) => name === PLOTTED_BENCH)?.rows.map(pointOfRow) ?? []);
}

export function renderReadme(readme: string, results: readonly BenchResult[]): string {
  return replaceSection(readme, "figures", summaryTable(results));
}

function runsTable(results: readonly BenchResult[]): string {
  for (const { name, command } of results) {
    if (!`${command} `.startsWith(`pnpm bench ${name} `))
      throw new Error(`the command of ${name}, "${command}", runs another benchmark; record ${name} with --write`);
  }
  const rows = results.map(({ command, startedAt, machine }) => [
    `\`${command}\``,
    dateOf(startedAt),
    `${machine.cpu}, ${machine.cores} cores, ${machine.memoryGib} GiB, Node ${machine.node}`,
    String(machine.loadBefore),
  ]);
  return markdownTable(["Command", "Date", "Machine", "Load average"], rows, 3);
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

/** Keeps the last result of every benchmark and rewrites the pages, the plot and the README. */
export function keepResults(fresh: readonly BenchResult[]): void {
  const retained = readResults().filter((old) => !fresh.some((result) => result.name === old.name));
  const all = [...retained, ...fresh].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  writeFileSync(RESULTS_FILE, all.map((result) => `${JSON.stringify(result)}\n`).join(""));
  writeFileSync(PAGE_FILE, renderPage(readFileSync(PAGE_FILE, "utf8"), all));
  writeFileSync(COMPONENTS_FILE, renderResults(readFileSync(COMPONENTS_FILE, "utf8"), all));
  writeFileSync(PLOT_FILE, renderPlot(all));
  writeFileSync(README_FILE, renderReadme(readFileSync(README_FILE, "utf8"), all));
}
