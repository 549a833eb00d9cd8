/** The failure reports of `startVitrine()`, which `vitrine report` writes. */
import { execFile } from "node:child_process";
import { performance } from "node:perf_hooks";
import { promisify } from "node:util";

export interface FailureReports {
  /**
   * The cluster's problems, the client errors since the last clear or reset, and the end of its log. Call it when a
   * test has failed: with `VITRINE_KEEP=1`, it also keeps the cluster as it is, and adds its console link.
   */
  report(): Promise<string>;
  /** For vitest's `beforeEach`: adds `report()` to the test's output if it fails. */
  reportOnFailure(context: { onTestFailed(handler: () => Promise<void>, timeoutMs?: number): void }): void;
}

type Lifecycle = Record<"clear" | "reset" | "stop", () => Promise<void>>;

const TIMEOUT_MS = 30_000;

export const keepsFailedClusters = (): boolean => process.env["VITRINE_KEEP"] === "1";

/** Also protects a kept cluster from the hooks of later tests. */
export function withFailureReports<Cluster extends Lifecycle>(
  { entry, dataDir }: Record<"entry" | "dataDir", string>,
  cluster: Cluster,
): Cluster & FailureReports & AsyncDisposable {
  let sinceMs = 0;
  let isKept = false;
  const report = async () => {
    const keep = keepsFailedClusters();
    const args = [entry, "report", `--data-dir=${dataDir}`, `--since=${sinceMs}`, ...(keep ? ["--keep"] : [])];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: TIMEOUT_MS, windowsHide: true });
    isKept ||= keep;
    return stdout;
  };
  const unlessKept = async (action: "clear" | "reset", run: () => Promise<void>) => {
    if (isKept) throw new Error(`Vitrine does not ${action} the kept cluster of a failed test; unset VITRINE_KEEP`);
    await run();
    // Not `Date.now()`, which a test may have set to another day.
    sinceMs = Math.floor(performance.timeOrigin + performance.now());
  };
  const stop = async () => (isKept ? undefined : cluster.stop());
  const reportOnFailure: FailureReports["reportOnFailure"] = (context) =>
    context.onTestFailed(async () => console.error(`Vitrine's report:\n${await report()}`), TIMEOUT_MS);
  const clear = () => unlessKept("clear", cluster.clear);
  const lifecycle = { clear, reset: () => unlessKept("reset", cluster.reset), stop, [Symbol.asyncDispose]: stop };
  return { ...cluster, ...lifecycle, report, reportOnFailure };
}
