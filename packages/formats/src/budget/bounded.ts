/**
 * The time budget for callers that have a thread of their own and convert one record at a time (SR64). A timer for
 * each record would cost more than the record, so code that can be slow counts its steps, and only work that exceeds
 * the count starts again under a timer.
 */
import { interruptAfter, type Unfinished, withinBudget } from "./time-limit.ts";

const UNTIMED_STEPS = 100_000;

/** Not an Error, so that no handler of invalid values takes it for one. */
const NEEDS_TIMER = Symbol("needs a timer");

let stepsLeft: number | null = null;

/** To be called wherever time may grow faster than the input. A step is about a microsecond. */
export function spend(steps: number): void {
  // oxlint-disable-next-line typescript/only-throw-error
  if (stepsLeft !== null && (stepsLeft -= steps) < 0) throw NEEDS_TIMER;
}

/** `work` may run twice. Throws what `onUnfinished` returns if it exceeds the budget or the machine is too busy. */
export function bounded<Result>(work: () => Result, onUnfinished: Parameters<typeof timed>[1]): Result {
  let result!: Result;
  return withinSteps(UNTIMED_STEPS, () => void (result = work())) ? result : timed(work, onUnfinished);
}

/** Whether `work` finished; it is abandoned when it has spent more than `steps`. */
export function withinSteps(steps: number, work: () => void): boolean {
  stepsLeft = steps;
  try {
    work();
    return true;
  } catch (error) {
    if (error !== NEEDS_TIMER) throw error;
    return false;
  } finally {
    stepsLeft = null;
  }
}

/** For a handler that catches everything else. */
export function rethrowIfOutOfSteps(error: unknown): void {
  if (error === NEEDS_TIMER) throw error;
}

/** As `bounded`, for work that does not count its steps. */
export function timed<Result>(work: () => Result, onUnfinished: (unfinished: Unfinished) => Error): Result {
  let result!: Result;
  const unfinished = withinBudget((limitMs) => interruptAfter(limitMs, () => void (result = work())));
  if (unfinished !== null) throw onUnfinished(unfinished);
  return result;
}
