import { runChecks } from "../check.ts";
import { runCommand } from "../run-command.ts";
import { runWithResults } from "./results-file.ts";
import { simulate } from "./simulation.ts";
import type { TestResult } from "./test-result.ts";

export interface Suite {
  readonly description: string;
  /** Whether plain `pnpm test` runs it. */
  readonly isDefault: boolean;
  /** Whether it starts no cluster, and so can share the CPU with other such suites without missing a deadline. */
  readonly runsInParallel?: true;
  /** `echo`: print the progress of the tests. */
  run(echo: boolean): Promise<readonly TestResult[]>;
}

/** Four seeds for each of the simulator's 14 profiles, and ten more in the long suite. */
const LAST_QUICK_SEED = 56;
const LAST_LONG_SEED = 196;

const vitest = (args: readonly string[], echo: boolean) =>
  runWithResults("vitest", ["run", "--reporter=default", "--reporter=./e2e/runner/vitest-reporter.ts", ...args], echo);

const processTests = (args: readonly string[], echo: boolean) =>
  vitest(["--config", "e2e/vitest.processes.config.ts", ...args], echo);

const browserTests = (directory: string, echo: boolean) =>
  runWithResults("playwright", ["test", "--config", "e2e/playwright.config.ts", directory], echo);

async function preparedProcessTests(directories: readonly string[], echo: boolean): Promise<readonly TestResult[]> {
  const prepared = await runCommand("node", ["e2e/runner/prepare-long.ts"], { echo });
  if (prepared.exitCode !== 0) return [{ name: "preparing the long tests", status: "failed", detail: prepared.output }];
  // Several of these files run three JVMs each; a fourth file at once starves them on two cores.
  return processTests(["--maxWorkers=3", ...directories], echo);
}

export const SUITES: ReadonlyMap<string, Suite> = new Map(
  Object.entries<Suite>({
    check: { description: "types, lint, format, dead code", isDefault: true, runsInParallel: true, run: runChecks },
    unit: {
      description: "unit and property tests",
      isDefault: true,
      runsInParallel: true,
      run: (echo) => vitest([], echo),
    },
    sim: {
      description: "simulated clusters under faults",
      isDefault: true,
      runsInParallel: true,
      run: () => simulate(1, LAST_QUICK_SEED),
    },
    processes: {
      description: "real clusters with JavaScript clients",
      isDefault: true,
      run: (echo) => processTests(["e2e/processes/"], echo),
    },
    browser: {
      description: "the console in Chromium",
      isDefault: true,
      run: (echo) => browserTests("e2e/browser/", echo),
    },
    long: {
      description: "Apache Kafka, clients in other languages, connector servers, longer fault runs; includes native",
      isDefault: false,
      async run(echo) {
        const simulated = simulate(LAST_QUICK_SEED + 1, LAST_LONG_SEED);
        const ofProcesses = await preparedProcessTests(["e2e/long/", "e2e/native/"], echo);
        return [...ofProcesses, ...(await browserTests("e2e/long/", echo)), ...(await simulated)];
      },
    },
    native: {
      description: "a part of librdkafka's own test suite",
      isDefault: false,
      run: (echo) => preparedProcessTests(["e2e/native/"], echo),
    },
  }),
);
