/** UW4: reports what a slow start waits for. */
import { CpuMeter, isStarved } from "../cpu-meter.ts";
import type { Progress } from "./progress.ts";

const INTERVAL_MS = 10_000;
const REPORTS_PER_WARNING = 3;

/** Reports until `work` settles. `waitingFor` completes "waiting for". */
export async function reportingSlowStart<Result>(
  work: Promise<Result>,
  waitingFor: () => string,
  { progress, startedAtMs }: { readonly progress: Pick<Progress, "line" | "warn">; readonly startedAtMs: number },
): Promise<Result> {
  const meter = new CpuMeter(process.pid);
  let reports = 0;
  const timer = setInterval(() => {
    const cause = isStarved(meter.read()) ? "; the machine is short of CPU time" : "";
    const seconds = Math.round((performance.now() - startedAtMs) / 1000);
    const text = `Still waiting for ${waitingFor()} after ${seconds} s${cause}.`;
    if (++reports % REPORTS_PER_WARNING === 0) progress.warn(text);
    else progress.line(text);
  }, INTERVAL_MS);
  return work.finally(() => clearInterval(timer));
}
