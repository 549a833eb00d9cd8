import { runChecks } from "../check.ts";
import { runCommand } from "../run-command.ts";
import { runWithResults } from "./results-file.ts";
import { simulate } from "./simulation.ts";
import type { TestResult } from "./test-result.ts";

export interface Suite {
  readonly description: string;
  /** Whether plain `pnpm test` runs it. */
  readonly isDefault: boolean;
  /** Whether it has no deadlines to miss, and so runs at the lowest CPU priority beside the other suites. */
  readonly runsInBackground?: true;
  /** `echo`: print the progress of the tests. */
  run(echo: boolean): Promise<readonly TestResult[]>;
}

/** The simulator spreads the seeds over its profiles. The scheduled workflow runs the seeds after these. */
const LAST_QUICK_SEED = 56;
const LAST_LONG_SEED = 196;

const LONG_SPECS = "[.]long[.]spec[.]ts";
const QUICK_SPECS = "(?<![.]long)[.]spec[.]ts";

const vitest = (args: readonly string[], echo: boolean) =>
  runWithResults(
    "vitest",
    ["run", "--allowOnly=false", "--reporter=./e2e/tools/runner/vitest-reporter.ts", ...args],
    echo,
  );

const processTests = (args: readonly string[], echo: boolean) =>
  vitest(["--config", "e2e/vitest.processes.config.ts", ...args], echo);

const browserTests = (filePattern: string, echo: boolean) =>
  runWithResults(
    "playwright",
    [
      "test",
      "--config",
      "e2e/playwright.config.ts",
      "--forbid-only",
      "--reporter=./e2e/tools/runner/playwright-reporter.ts",
      filePattern,
    ],
    echo,
  );

/** Downloads and compiles the long tests' prerequisites at a low CPU priority. Returns the failure, if any. */
async function prepareLongTests(echo: boolean): Promise<readonly TestResult[]> {
  const { exitCode, output } = await runCommand("node", ["e2e/tools/runner/prepare-long.ts"], {
    echo,
    niceness: 5,
    timeoutMs: 30 * 60_000,
  });
  return exitCode === 0 ? [] : [{ name: "preparing the long tests", status: "failed", detail: output }];
}

async function longTests(echo: boolean): Promise<readonly TestResult[]> {
  const simulated = simulate(LAST_QUICK_SEED + 1, LAST_LONG_SEED);
  // The browser tests need none of the prerequisites.
  const [ofBrowser, failures] = await Promise.all([browserTests(LONG_SPECS, echo), prepareLongTests(echo)]);
  const ofProcesses = failures.length > 0 ? failures : await processTests([".long.test.ts"], echo);
  return [...ofBrowser, ...ofProcesses, ...(await simulated)];
}

async function nativeTests(echo: boolean): Promise<readonly TestResult[]> {
  const failures = await prepareLongTests(echo);
  return failures.length > 0 ? failures : processTests(["librdkafka-suite"], echo);
}

export const SUITES: ReadonlyMap<string, Suite> = new Map(
  Object.entries<Suite>({
    check: { description: "types, lint, format, dead code", isDefault: true, runsInBackground: true, run: runChecks },
    unit: {
      description: "unit and property tests",
      isDefault: true,
      run: (echo) => vitest([], echo),
    },
    sim: {
      description: "simulated clusters under faults",
      isDefault: true,
      runsInBackground: true,
      run: () => simulate(1, LAST_QUICK_SEED),
    },
    processes: {
      description: "real clusters with JavaScript clients",
      isDefault: true,
      run: (echo) => processTests(["--exclude", "**/*.long.test.ts"], echo),
    },
    browser: {
      description: "the console in Chromium",
      isDefault: true,
      run: (echo) => browserTests(QUICK_SPECS, echo),
    },
    long: {
      description: "Apache Kafka, clients in other languages, connector servers, longer fault runs; includes native",
      isDefault: false,
      run: longTests,
    },
    native: {
      description: "a part of librdkafka's own test suite",
      isDefault: false,
      run: nativeTests,
    },
  }),
);
