/** What the operators of a pull query exchange. */
import { compileExpression } from "../../expressions/compile.ts";
import type { Expression } from "../../language/expression.ts";
import { guarded, type OnProblem } from "../../topology/problems.ts";
import type { Evaluator, Row } from "../../values/value.ts";
import type { TableView } from "../table-view.ts";
import type { KeyRange, ViewStore } from "../view-store.ts";
import type { Scratch } from "./scratch.ts";

/** An operator yields null for work that produced no row, so that the query can be paused anywhere (XV8). */
export type Rows = Iterable<Row | null>;

export interface Input {
  readonly view: TableView;
  readonly store: ViewStore;
}

export interface Context {
  readonly scratch: Scratch;
  readonly onProblem: OnProblem;
}

export function* scan({ view, store }: Input, ranges: readonly KeyRange[]): Rows {
  for (const range of ranges) {
    for (let rest: KeyRange | null = range; rest !== null;) {
      const remaining: KeyRange = rest;
      const page = view.read(store, () => store.readRows(remaining));
      yield* page.rows;
      rest = page.rest;
    }
    yield null;
  }
}

export function valueOf(expression: Expression, { onProblem }: Context, effect: string): Evaluator {
  const { evaluate } = compileExpression(expression);
  return expression.kind === "slot" ? evaluate : guarded(evaluate, onProblem, effect);
}

export function conditionOf(expression: Expression, context: Context): (row: Row) => boolean {
  const evaluate = valueOf(expression, context, "a condition was treated as FALSE");
  return (row) => evaluate(row) === true;
}
