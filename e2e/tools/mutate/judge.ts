/** Decides whether the tests detect a mutant. */
import type { Batch, Coverage } from "./coverage.ts";
import type { Mutant } from "./mutants.ts";
import { NO_MUTANT } from "./shared-state.ts";
import type { RunResult, TestRunner } from "./test-runner.ts";

export type Verdict =
  | { readonly status: "detected" | "timed-out"; readonly by: string }
  | { readonly status: "survived"; readonly testsRun: number; readonly testsReaching: number }
  | { readonly status: "not-reached" };

type Runner = Pick<TestRunner, "run" | "stop">;

/** A new process first loads the sources, which must not use up the time of the mutant that it tries. */
const COUNTED_LOAD_MAX_MS = 500;

const countTests = (batches: readonly Batch[]) => batches.reduce((sum, { testIds }) => sum + testIds.length, 0);

function runBatch(runner: Runner, { file, testIds, durationMs }: Batch, mutantId: number): Promise<RunResult> {
  return runner.run({ file, testIds, mutantId }, 5000 + 4 * durationMs);
}

/** Returns a failure only if it repeats, and if the same tests pass without the mutant. */
async function findFailure(runner: Runner, coverage: Coverage, batch: Batch, mutant: Mutant, reloads: boolean) {
  const first = await runBatch(runner, batch, mutant.id);
  if (first.outcome === "passed") return undefined;
  const needsNewProcess = reloads || first.outcome === "timed-out";
  if (!needsNewProcess && (await runBatch(runner, batch, NO_MUTANT)).outcome === "passed") {
    const repeated = await runBatch(runner, batch, mutant.id);
    if (repeated.outcome !== "passed") return repeated;
  }

  // An earlier run may have damaged a module's state, so both runs of this comparison get a new process.
  const runInNewProcess = (tests: Batch, mutantId: number) => {
    runner.stop();
    return runBatch(runner, tests, mutantId);
  };
  // The whole file is for a test that depends on an earlier one.
  for (const tests of [batch, coverage.wholeFile(batch.file)]) {
    const repeated = await runInNewProcess(tests, mutant.id);
    if (repeated.outcome === "passed") break;
    if ((await runInNewProcess(tests, NO_MUTANT)).outcome === "passed") return repeated;
  }
  // The modules may have been loaded with the mutant.
  runner.stop();
  return undefined;
}

/** Starts no further tests after `budgetMs`. */
export async function judge(runner: Runner, coverage: Coverage, mutant: Mutant, budgetMs: number): Promise<Verdict> {
  const attempt = async (batches: readonly Batch[], reloads: boolean): Promise<Verdict> => {
    let [spentMs, testsRun] = [0, 0];
    if (reloads) runner.stop();
    for (const batch of batches) {
      if (spentMs >= budgetMs) break;
      const startMs = performance.now();
      const result = await findFailure(runner, coverage, batch, mutant, reloads);
      if (result !== undefined) {
        coverage.recordDetection(mutant.file, batch.file);
        return {
          status: result.outcome === "failed" ? "detected" : "timed-out",
          by: `${batch.file}: ${result.failure}`,
        };
      }
      spentMs += Math.min(Math.ceil(performance.now() - startMs), batch.durationMs + COUNTED_LOAD_MAX_MS);
      testsRun += batch.testIds.length;
    }
    if (reloads) runner.stop();
    return { status: "survived", testsRun, testsReaching: countTests(batches) };
  };

  const batches = coverage.batchesFor(mutant.file, mutant.probes);
  // A file that fails without a mutant reports no probes, and may have been the one that loaded the module.
  const mayBeHidden = mutant.isOutsideFunctions && coverage.isIncomplete;
  if (batches.length === 0 && !mayBeHidden) return { status: "not-reached" };
  const verdict = await attempt(batches, false);
  const mayBeConstant = mutant.isOutsideFunctions || !mutant.probes.some((it) => coverage.reachedAfterLoading.has(it));
  if (verdict.status !== "survived" || !mayBeConstant) return verdict;
  // A changed constant takes effect only when its module loads, and any test may depend on it.
  return attempt(coverage.batchesFor(mutant.file, "all"), true);
}
