/** Runs the selected tests with the program that each suite needs. */
import { checkoutBuild } from "@vitrine/app-vitrine/checkout-build";
import { ALL_CHECKS, runChecks } from "../check.ts";
import { runCommand } from "../run-command.ts";
import buildConsole from "./build-console.ts";
import { BUILD_DIR_VARIABLE } from "./bundled-threads.ts";
import { runWithResults } from "./results-file.ts";
import { simulate } from "./simulation.ts";
import { countResults, formatCounts, type TestResult, withFileCheck } from "./test-result.ts";
import { type SuiteName, suiteOf, type Tier } from "./tiers.ts";

export interface Selection {
  readonly tiers: readonly Tier[];
  readonly files: readonly string[];
  readonly simulates: boolean;
  /** Whether to print the progress of the tests. */
  readonly echo: boolean;
}

/** The simulator spreads the seeds over its profiles. The scheduled workflow runs the seeds after these. */
const LAST_FULL_SEED = 56;
const LAST_LONG_SEED = 196;

/** Outside `long`, only this file needs clients in other languages. */
const CLIENTS_FILE = "e2e/tests/clients/clients-data.test.ts";

/** From about this many unit test files, faster threads repay the time that the build takes. */
const BUNDLED_FILES_MIN = 100;

const VITEST = ["run", "--allowOnly=false", "--reporter=./e2e/tools/runner/vitest-reporter.ts"];
const PLAYWRIGHT = ["test", "--forbid-only", "--reporter=./e2e/tools/runner/playwright-reporter.ts"];
const COMMANDS = {
  unit: ["vitest", ...VITEST],
  processes: ["vitest", ...VITEST, "--config", "e2e/vitest.processes.config.ts"],
  browser: ["playwright", ...PLAYWRIGHT, "--config", "e2e/playwright.config.ts"],
} as const;

export async function runSuites({ tiers, files, simulates, echo }: Selection): Promise<readonly TestResult[]> {
  const filesOf = (suite: SuiteName) => files.filter((path) => suiteOf(path) === suite);
  const report = async (suite: SuiteName, run: () => Promise<readonly TestResult[]>) => {
    if (echo) console.log(`\n== ${suite} ==`);
    const startedMs = performance.now();
    const results = await run();
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    if (echo) console.log(`== ${suite}: ${formatCounts(countResults(results))} in ${seconds} s`);
    return results;
  };
  const runFiles = async (suite: keyof typeof COMMANDS) => {
    const paths = filesOf(suite);
    if (paths.length === 0) return [];
    const [program, ...args] = COMMANDS[suite];
    const isBundled = suite === "unit" && paths.length >= BUNDLED_FILES_MIN;
    return report(suite, async () => {
      const variables = isBundled ? { [BUILD_DIR_VARIABLE]: await checkoutBuild() } : {};
      return withFileCheck(await runWithResults(program, [...args, ...paths], echo, variables), paths);
    });
  };

  // These have no deadlines to miss, so they run at a low CPU priority beside the other suites.
  const isLong = tiers.includes("long");
  const [firstSeed, lastSeed] = isLong ? [LAST_FULL_SEED + 1, LAST_LONG_SEED] : [1, LAST_FULL_SEED];
  const simulated = simulates ? report("sim", () => simulate(firstSeed, lastSeed)) : [];
  const checked =
    filesOf("check").length > 0 ? report("check", () => runChecks(echo, ALL_CHECKS, { niceness: 19 })) : [];
  const needsPrograms = isLong ? filesOf("processes").length > 0 : files.includes(CLIENTS_FILE);
  const prepared = needsPrograms ? preparePrograms(isLong ? "long" : "full", echo) : [];
  // After a failure, each suite's global setup builds it again and reports the error.
  const needsConsole = filesOf("browser").length + filesOf("processes").length > 0;
  const consoleBuilt = needsConsole ? buildConsole().catch(() => undefined) : undefined;

  const results = [...(await runFiles("unit"))];
  await consoleBuilt;
  results.push(...(await runFiles("browser")));
  const failures = await prepared;
  results.push(...(failures.length > 0 ? failures : await runFiles("processes")));
  return [...results, ...(await simulated), ...(await checked)];
}

/** Downloads and compiles a tier's prerequisites. Returns the failure, if any. */
async function preparePrograms(tier: Tier, echo: boolean): Promise<readonly TestResult[]> {
  const options = { echo, niceness: 5, timeoutMs: 30 * 60_000 };
  const { exitCode, output } = await runCommand("node", ["e2e/tools/runner/prepare-programs.ts", tier], options);
  return exitCode === 0 ? [] : [{ name: `preparing the ${tier} tier`, status: "failed", detail: output }];
}
