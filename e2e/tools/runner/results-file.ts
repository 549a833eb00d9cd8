/** How the reporters inside vitest and Playwright hand their results to `pnpm test`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../run-command.ts";
import { type TestResult, withExitStatus } from "./test-result.ts";

const RESULTS_FILE_VARIABLE = "VITRINE_TEST_RESULTS_FILE";
/** Ends a suite that hangs. Each test has a much shorter timeout of its own. */
const SUITE_TIMEOUT_MS = 60 * 60_000;

export function writeResults(results: readonly TestResult[]): void {
  const file = process.env[RESULTS_FILE_VARIABLE];
  if (file !== undefined) writeFileSync(file, JSON.stringify(results));
}

/** Runs a test program whose reporter calls `writeResults`. */
export async function runWithResults(
  program: string,
  args: readonly string[],
  echo: boolean,
): Promise<readonly TestResult[]> {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-results-"));
  const file = join(dir, "results.json");
  try {
    writeFileSync(file, "[]");
    const env = { [RESULTS_FILE_VARIABLE]: file };
    const run = await runCommand(program, args, { echo, env, timeoutMs: SUITE_TIMEOUT_MS });
    return withExitStatus(JSON.parse(readFileSync(file, "utf8")) as TestResult[], program, run);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
