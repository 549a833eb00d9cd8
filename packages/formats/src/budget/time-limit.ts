/** Interrupts synchronous code at a time limit, also inside a regular expression. */
import { type Context, createContext, Script } from "node:vm";

/** CPU time for one value, or for parsing or comparing one schema. */
export const BUDGET_MS = 3_000;
/** The timer measures elapsed time, of which a thread gets only a part. */
const ELAPSED_MARGIN = 1.25;
const ELAPSED_MAX_MS = 15_000;

/** Work that was interrupted. Its input may or may not be valid. */
export interface Unfinished {
  /** `budget`: the input needs too much time or memory. `busy`: a retry may succeed. */
  readonly unfinished: "budget" | "busy";
  readonly message: string;
}

export const OVER_BUDGET: Unfinished = {
  unfinished: "budget",
  message: `schema processing exceeded its budget of ${BUDGET_MS / 1_000} s of CPU time; simplify the schema or the value`,
};
export const BUSY: Unfinished = {
  unfinished: "busy",
  message: "schema processing did not finish in time because the server is busy; retry later",
};

let caller: { readonly script: Script; readonly context: Context } | null = null;

/**
 * Returns null if `work` finished, else the CPU milliseconds that it used. Interrupted code runs no `finally` block,
 * so whatever it was changing must be discarded. A call costs about 0.1 ms.
 */
export function interruptAfter(limitMs: number, work: () => void): number | null {
  const { script, context } = (caller ??= { script: new Script("work()"), context: createContext({}) });
  const startMs = cpuMs();
  let isDone = false;
  context["work"] = () => {
    work();
    isDone = true;
  };
  try {
    script.runInContext(context, { timeout: Math.ceil(limitMs), displayErrors: false });
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
  } finally {
    context["work"] = null;
  }
  return isDone ? null : cpuMs() - startMs;
}

/** `attempt` is a call of `interruptAfter`. Returns null if it finished. */
export function withinBudget(attempt: (limitMs: number) => number | null): Unfinished | null {
  const limitMs = BUDGET_MS * ELAPSED_MARGIN;
  let usedMs = attempt(limitMs);
  // The machine is busy: one more attempt, long enough for the share of the CPU that the first one got.
  if (usedMs !== null && usedMs < BUDGET_MS)
    usedMs = attempt(Math.min(ELAPSED_MAX_MS, (limitMs * ELAPSED_MARGIN * BUDGET_MS) / usedMs));
  if (usedMs === null) return null;
  return usedMs >= BUDGET_MS ? OVER_BUDGET : BUSY;
}

/** This thread's CPU time. */
export function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
