/** The result of one test, in the same form for vitest, Playwright, the simulator and the static checks. */
export interface TestResult {
  readonly name: string;
  readonly status: "passed" | "failed" | "skipped";
  /** Why it failed or was skipped. For a passed test: the error of its first attempt, if it was retried. */
  readonly detail?: string;
  /** The test's file, and the time that the whole file took. */
  readonly file?: { readonly path: string; readonly seconds: number };
}

/** The detail of a test whose hook failed. The hook's failure is a result of its own. */
export const NOT_RUN = "did not run";

const CAUSES_MAX = 5;
const RUNNER_FRAME = /\n +at .*\/node_modules\/@?vitest\/.*/g;

/** Includes the causes: `fetch`, for example, reports every network error as "fetch failed". */
export function formatError(error: unknown, causesLeft = CAUSES_MAX): string {
  const { stack, message, cause } = Object(error) as Partial<Error>;
  const text = stack?.replaceAll(RUNNER_FRAME, "") ?? message ?? JSON.stringify(error);
  return cause === undefined || causesLeft === 0 ? text : `${text}\nCaused by: ${formatError(cause, causesLeft - 1)}`;
}

export type Counts = Record<TestResult["status"], number>;

export function countResults(results: readonly TestResult[]): Counts {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const { status } of results) counts[status] += 1;
  return counts;
}

export function formatCounts({ passed, failed, skipped }: Counts): string {
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}

/** A skip always fails without a reason, and fails regardless where skips are not allowed. */
export function applySkipPolicy(result: TestResult, allowsSkips: boolean): TestResult {
  if (result.status !== "skipped") return result;
  if (!result.detail) return { ...result, status: "failed", detail: "skipped without a reason; use skip(reason)" };
  return allowsSkips ? result : { ...result, status: "failed", detail: `skipped under --no-skips: ${result.detail}` };
}

/** Adds a failure when a test program exits with an error that none of its results accounts for. */
export function withExitStatus(
  results: readonly TestResult[],
  program: string,
  run: { readonly exitCode: number; readonly output: string },
): readonly TestResult[] {
  if (results.some(({ status }) => status === "failed")) return results;
  if (run.exitCode === 0 && results.length > 0) return results;
  const detail = `exit code ${run.exitCode} after ${results.length} tests\n${run.output.slice(-4000)}`;
  return [...results, { name: program, status: "failed", detail }];
}

/** Adds a failure if the test program left out a selected file, or ran one that belongs to another tier. */
export function withFileCheck(results: readonly TestResult[], selected: readonly string[]): readonly TestResult[] {
  const reported = new Set(results.flatMap(({ file }) => file?.path ?? []));
  const paths = [...reported.symmetricDifference(new Set(selected))];
  if (paths.length === 0) return results;
  const detail = paths.map((path) => `${path} ${reported.has(path) ? "ran, but was not selected" : "did not run"}`);
  return [...results, { name: "the selection of test files", status: "failed", detail: detail.join("\n  ") }];
}

/** The slowest files first. Files run side by side, so their times add up to more than the run's. */
export function formatFileTimes(results: readonly TestResult[], filesMax: number): string {
  const secondsByPath = new Map(results.flatMap(({ file }) => (file === undefined ? [] : [[file.path, file.seconds]])));
  if (secondsByPath.size === 0) return "";
  const slowest = [...secondsByPath].toSorted(([, a], [, b]) => b - a).slice(0, filesMax);
  const lines = slowest.map(([path, seconds]) => `${seconds.toFixed(1).padStart(7)} s  ${path}`);
  return `\n== slowest files ==\n${lines.join("\n")}`;
}

/** Repeats what needs attention at the end, because CI systems often keep only the end of a long log. */
export function formatSummary(results: readonly TestResult[]): string {
  const section = (title: string, status: TestResult["status"]) => {
    const listed = results
      .filter((result) => result.status === status && result.detail !== undefined)
      .toSorted((a, b) => Number(a.detail === NOT_RUN) - Number(b.detail === NOT_RUN));
    if (listed.length === 0) return "";
    return `\n== ${title} ==\n${listed.map(({ name, detail }) => `${name}\n  ${detail}`).join("\n\n")}\n`;
  };
  const sections = [section("skipped", "skipped"), section("passed on retry", "passed"), section("failed", "failed")];
  return `${sections.join("")}\n${formatCounts(countResults(results))}`;
}
