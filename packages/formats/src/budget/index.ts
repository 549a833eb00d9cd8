/** Limits on the time that schema work takes, and on the size of its errors. */
export { rethrowIfOutOfSteps, withinSteps } from "./bounded.ts";
export { DIFFERENCES_MAX, truncated } from "./error-size.ts";
export { BUDGET_MS, BUSY, interruptAfter, OVER_BUDGET, type Unfinished, withinBudget } from "./time-limit.ts";
