/** What the operators of a pull query exchange. */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { SourceDefinition, TopicLayout } from "../catalog/definitions.ts";
import { compileExpression } from "../expressions/compile.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { Expression } from "../language/expression.ts";
import type { Field } from "../language/types.ts";
import type { Notice } from "../queries/query-result.ts";
import type { JoinMatches } from "../topology/join-matches.ts";
import type { MissingColumns } from "../topology/missing-columns.ts";
import { guarded, type OnProblem } from "../topology/problems.ts";
import type { InputPartition, TopicReader } from "../transient/topic-reader.ts";
import type { Evaluator, Row } from "../values/value.ts";
import type { TableView } from "../views/table-view.ts";
import type { KeyRange, ViewStore } from "../views/view-store.ts";
import type { Scratch } from "./scratch.ts";

/**
 * An operator yields null for work that produced no row, and passes on each null of its input at once, so that the
 * query can be paused anywhere (XV8). It need not yield for its own work before the slice has ended.
 */
export type Rows = Iterable<Row | null>;

/** In a correlated subquery, it is called once per outer row, with that row's `parameters`. */
export type Operator = (input: Rows, parameters: Row) => Rows;

export interface TableInput {
  readonly view: TableView;
  readonly store: ViewStore;
}

export interface Inputs {
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  readonly memoryBytes: number;
  /** A bad record or value is a notice, and does not fail the query. */
  readonly acceptsIncomplete: boolean;
  /** The names of the sources that queries write. Their times are known to be milliseconds (XE32). */
  readonly results: ReadonlySet<string>;
  /** By name. */
  readonly tables: ReadonlyMap<string, TableInput>;
  /** By topic, as they were when the query started. */
  readonly partitions: ReadonlyMap<string, readonly InputPartition[]>;
  /** The names of the undeclared topics. */
  readonly inferred: ReadonlySet<string>;
  /**
   * Called for a record that does not fit, has the first value of a part that is always null in the sample, or has a
   * field that the sample lacks. It throws if the query should start again with the layout of `widen` (XQ8).
   */
  onTypeMismatch(
    source: SourceDefinition,
    reason: "unreadable" | "unsampled" | "omitted",
    widen: () => TopicLayout,
  ): void;
}

export interface Context extends Inputs {
  readonly result: readonly Field[];
  readonly scratch: Scratch;
  readonly onProblem: OnProblem;
  readonly joins: JoinMatches;
  readonly missingColumns: MissingColumns;
  readonly readers: Set<TopicReader>;
  /** The records that were read from topics, and the rows that each clause rejected. */
  readonly counts: { records: number; tombstones: number; WHERE: number; HAVING: number };
  /** By topic, the records of a table that were skipped for lack of a key. */
  readonly nullKeys: Map<string, Notice>;
  /** The earliest window that the query wants of each table. */
  readonly windowsFromMs: Map<TableInput, number>;
  /** The query does not continue until it has settled. */
  pending: Promise<unknown> | null;
  /** By `performance.now()`. */
  sliceEndMs: number;
}

/** The `await` of operators. */
export function* waitFor<Result>(context: Context, promise: Promise<Result>): Generator<null, Result> {
  let result: Result;
  context.pending = promise.then((value) => (result = value));
  yield null;
  return result!;
}

export function* scanTable({ view, store }: TableInput, ranges: readonly KeyRange[], hasPartition: boolean): Rows {
  for (const range of ranges) {
    for (let rest: KeyRange | null = range; rest !== null;) {
      const remaining: KeyRange = rest;
      const page = view.read(store, () => store.readRows(remaining));
      yield* hasPartition ? view.read(store, () => page.rows.map((row) => store.withPartition(row))) : page.rows;
      rest = page.rest;
    }
    yield null;
  }
}

export function* mapRows(input: Rows, convert: (row: Row) => Row | null): Rows {
  for (const row of input) yield row && convert(row);
}

export function valueOf(expression: Expression, { onProblem }: Context, effect: string): Evaluator {
  const { evaluate } = compileExpression(expression);
  return expression.kind === "slot" ? evaluate : guarded(evaluate, onProblem, effect);
}

export function conditionOf(expression: Expression, context: Context): (row: Row) => boolean {
  const evaluate = valueOf(expression, context, "a condition was treated as FALSE");
  return (row) => evaluate(row) === true;
}
