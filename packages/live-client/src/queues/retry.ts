/** Which errors a worker retries, and how it waits (WK5). */
import { isProblem } from "@vitrine/api";
import { setRunningTimeout } from "@vitrine/core/running-time";
import { ProblemError } from "../problem-error.ts";

/** Repeating a queue request is safe even if the first one was applied. */
export function isTransient(error: unknown): error is ProblemError {
  if (!(error instanceof ProblemError)) return false;
  const { retriable, status } = error.problem;
  if (status === 501) return false;
  return retriable || status >= 500 || status === 408 || status === 429 || isProblem(error.problem, "unknown-queue");
}

/** Resolves with true after the delay, or with false as soon as the signal fires. */
export function pause(delayMs: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const end = () => {
      cancelTimer();
      signal.removeEventListener("abort", end);
      resolve(!signal.aborted);
    };
    const cancelTimer = setRunningTimeout(end, delayMs);
    signal.addEventListener("abort", end);
  });
}
