/** A push query that can lose its state while its client stays connected (XC9). */
import type { TransientPlan } from "../planner/plan.ts";
import type { QueryEvent, QueryResult } from "../queries/query-result.ts";
import { runTransient, type TransientOptions } from "./run.ts";

export interface RestartableResult extends QueryResult {
  /** Continues with empty state, from the beginning of the sources. */
  restart(): void;
}

/** `optionsOf` is called for each run, because a restart replaces the upstream applications too. */
export async function runRestartable(
  plan: TransientPlan,
  optionsOf: () => TransientOptions,
): Promise<RestartableResult> {
  let run = await runTransient(plan, optionsOf());
  let wantsRestart = false;
  let isClosed = false;
  async function* events(): AsyncGenerator<QueryEvent> {
    for (let { limit } = plan; ;) {
      for await (const event of run.events) {
        if (event.type === "rows" && limit !== null) limit -= event.rows.length;
        yield event;
      }
      if (isClosed || !wantsRestart || limit === 0) return;
      wantsRestart = false;
      run = await runTransient({ ...plan, limit }, { ...optionsOf(), from: "earliest" });
      if (isClosed || wantsRestart) run.close();
    }
  }
  return {
    ...run,
    events: events(),
    close() {
      isClosed = true;
      run.close();
    },
    restart() {
      wantsRestart = true;
      run.close();
    },
  };
}
