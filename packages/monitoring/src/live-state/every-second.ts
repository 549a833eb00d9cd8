import { alignedDelayMs } from "@vitrine/core";

/** Runs the task `offsetMs` after each whole second of the wall clock, until the returned function is called. */
export function everySecond(task: () => void, offsetMs = 0): () => void {
  const arm = (): NodeJS.Timeout =>
    setTimeout(run, alignedDelayMs(performance.now(), 1_000, performance.timeOrigin - offsetMs)).unref();
  const run = () => {
    timer = arm();
    task();
  };
  let timer = arm();
  return () => clearTimeout(timer);
}
