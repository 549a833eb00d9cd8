/** How the reporters inside vitest and Playwright hand their results to `pnpm test`. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../run-command.ts";
import { type TestResult, withExitStatus } from "./test-result.ts";

const RESULTS_FILE_VARIABLE = "VITRINE_TEST_RESULTS_FILE";
/** Ends a suite that hangs, but not the long tier on a slow host. Each test has a much shorter timeout of its own. */
export const SUITE_TIMEOUT_MS = 150 * 60_000;

/** Adds to the earlier results, so that a suite that is killed still reports its finished files. */
export function writeResults(results: readonly TestResult[]): void {
  const file = process.env[RESULTS_FILE_VARIABLE];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(results)}\n`);
}

/** Runs a test program whose reporter calls `writeResults`. */
export async function runWithResults(
  program: string,
  args: readonly string[],
  echo: boolean,
  variables: Readonly<Record<string, string>> = {},
): Promise<readonly TestResult[]> {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-results-"));
  const file = join(dir, "results.ndjson");
  try {
    writeFileSync(file, "");
    const env = { ...variables, [RESULTS_FILE_VARIABLE]: file };
    const run = await runCommand(program, args, { echo, env, timeoutMs: SUITE_TIMEOUT_MS });
    // The text after the last line break is empty, or incomplete after a kill.
    const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
    const results = lines.flatMap((line) => JSON.parse(line) as TestResult[]);
    return withExitStatus(results, program, run);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
