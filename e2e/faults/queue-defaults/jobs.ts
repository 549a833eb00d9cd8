/** The jobs of the run, and their handler. */
import type { RunningJob } from "@vitrine/live-client/queues";

export const QUEUE = "jobs";
export const CONCURRENCY = 8;
/** Shorter than many jobs, so that deployments interrupt some. */
export const STOP_TIMEOUT_MS = 1_000;

export interface Work {
  readonly id: number;
  readonly kind: "healthy" | "throws" | "crashes";
  readonly durationMs: number;
  /** When the downstream service is unavailable, in wall-clock milliseconds. */
  readonly outages: readonly (readonly [fromMs: number, toMs: number])[];
}

export interface WorkEvent {
  readonly id: number;
  readonly type: "started" | "finished" | "interrupted" | "outage" | "throws" | "crashes";
}

export function sleep(durationMs: number, signal?: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => {
    setTimeout(resolve, durationMs);
    signal?.addEventListener("abort", resolve);
  });
}

/** `report` ends the worker's process at the event "crashes". */
export async function handle({ value, signal }: RunningJob<Work>, report: (event: WorkEvent) => void): Promise<void> {
  const { id, kind, durationMs, outages } = value;
  report({ id, type: "started" });
  const isDown = outages.some(([fromMs, toMs]) => Date.now() >= fromMs && Date.now() < toMs);
  if (!isDown) await sleep(durationMs, signal);
  const outcome = kind === "healthy" ? "finished" : kind;
  const type = isDown ? "outage" : signal.aborted ? "interrupted" : outcome;
  report({ id, type });
  if (type !== "finished") throw new Error(type);
}
