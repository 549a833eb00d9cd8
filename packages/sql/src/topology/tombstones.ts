/** The records with a null value that a stream query forwards (XT17). */
import type { Step, StepOf } from "../planner/plan.ts";
import { stepsOf } from "../planner/sources.ts";
import { slotsIn } from "../planner/stage.ts";
import type { Row, Value } from "../values/value.ts";
import { columnsOfKey, isWindowed, type RowKey } from "./flows.ts";
import type { OnProblem } from "./problems.ts";
import { keyFunctionOf } from "./row-functions.ts";

export function onlyProjectsOrRekeys(root: Step): boolean {
  return stepsOf(root).every(({ kind }) => kind === "source" || kind === "project" || kind === "rekey");
}

/** For each column of the step's row, how it is read from a key; null if it is not in the key. */
function keyReadersOf({ columns, key }: StepOf<"source">): (((key: RowKey) => Value) | null)[] {
  return columns.map((origin) => {
    if (origin === "WINDOWSTART") return (old) => (isWindowed(old) ? old.window.startMs : null);
    if (origin === "WINDOWEND") return (old) => (isWindowed(old) ? old.window.endMs : null);
    return typeof origin === "number" && origin < key.columns.length ? (old) => columnsOfKey(old)[origin]! : null;
  });
}

/** Computes a tombstone's new key from its old one. The function returns null if an expression fails. */
export function tombstoneKeyFunctionOf(
  { input, expressions }: StepOf<"rekey">,
  onProblem: OnProblem,
): (key: RowKey | null) => Row | null {
  const readers = input.kind === "source" ? keyReadersOf(input) : [];
  // Evaluating a part such as COALESCE(value, 'x') would delete an unrelated row.
  const parts = expressions!.map((part) =>
    slotsIn(part).every(({ index }) => readers[index]) ? part : { kind: "null" as const },
  );
  const keyOf = keyFunctionOf(parts, onProblem);
  return (key) => keyOf(readers.map((read) => (key === null || read === null ? null : read(key))));
}
