import { PROFILES } from "../../../packages/sim/src/faults/profiles.ts";
import { runCommand } from "../run-command.ts";
import { SUITE_TIMEOUT_MS } from "./results-file.ts";
import { type TestResult, withExitStatus } from "./test-result.ts";

interface SimulatorReport {
  readonly failures: readonly { readonly seed: number; readonly profile: string; readonly failure: string }[];
}

/** Runs a fixed range of seeds, which the simulator spreads over its profiles. Each profile counts as one test. */
export async function simulate(firstSeed: number, lastSeed: number): Promise<readonly TestResult[]> {
  const seeds = `${firstSeed}..${lastSeed}`;
  // Virtual time has no deadlines to miss, so tests that run at the same time get the CPU first.
  const options = { timeoutMs: SUITE_TIMEOUT_MS, niceness: 19 };
  const run = await runCommand("node", ["packages/sim/src/main.ts", "--seeds", seeds, "--json"], options);
  const reportLine = run.output.split("\n").findLast((line) => line.startsWith('{"passed"'));
  if (reportLine === undefined) return withExitStatus([], "simulator", run);
  const { failures } = JSON.parse(reportLine) as SimulatorReport;
  const results = PROFILES.map((profile): TestResult => {
    const name = `simulator: profile ${profile}, seeds ${seeds}`;
    const detail = failures
      .filter((failed) => failed.profile === profile)
      .map(({ seed, failure }) => `${failure}\n  replay: pnpm sim --seed ${seed} --profile ${profile}`)
      .join("\n");
    return detail === "" ? { name, status: "passed" } : { name, status: "failed", detail };
  });
  return withExitStatus(results, "simulator", run);
}
