import { serdes, Stores } from "@vitrine/streams";
import type { StepOf } from "../planner/plan.ts";
import type { Row } from "../values/value.ts";
import type { BuildContext, Changes, RowKey } from "./flows.ts";
import { conditionOf } from "./row-functions.ts";
import { storeSerdes } from "./store-serdes.ts";

/**
 * Filters the changes of a table that has no store, with a tombstone only for a row that was emitted (XT13). Only keys
 * are stored, so the state stays valid if CREATE OR REPLACE changes the columns or the condition.
 */
export function filterChanges(context: BuildContext, step: StepOf<"filter">, changes: Changes): Changes {
  const matches = conditionOf(step, context.onProblem);
  const keys = Stores.keyValueStore<RowKey, string>(`${step.id}-keys`, {
    key: storeSerdes(step).key,
    value: serdes.string(),
  });
  return changes.processValues<Row | null>(
    () => ({
      process({ key, value }, task) {
        const emitted = task.getStateStore(keys);
        const isMatch = value !== null && matches(key, value);
        const wasMatch = emitted.get(key!) !== null;
        if (isMatch !== wasMatch) emitted.put(key!, isMatch ? "1" : null);
        if (isMatch || wasMatch) task.forward({ key, value: isMatch ? value : null });
      },
    }),
    { name: step.id, stores: [keys] },
  );
}
