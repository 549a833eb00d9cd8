/** The stored state of one group, and how the aggregate functions of a query update it (XT6, XT7). */
import { compileAggregate } from "../expressions/compile.ts";
import type { Accumulator } from "../functions/definition.ts";
import { arrayType, BIGINT, INTEGER, type SqlType } from "../language/types.ts";
import type { FunctionCall } from "../planner/plan.ts";
import { differsFromPull } from "../values/differences.ts";
import { evaluateReporting } from "../values/reporting.ts";
import type { Row, Value } from "../values/value.ts";
import { guarded, type OnProblem, reportError, reporterFor } from "./problems.ts";
import { rowFunctionOf } from "./row-functions.ts";

/**
 * Stored in changelogs: the indexes of the failed calls or NULL, the row count, and then each call's state.
 *
 * ksqlDB's SUM has no count, so its state cannot show that a table's last value has left the group. Once a table's
 * group has a NULL, the list of failed calls therefore starts with `-1 - count` of each call's NULL arguments: [-1, -3]
 * means two for the second call. No call has a negative index, so earlier releases ignore these.
 */
export type GroupState = Value[];

const FAILED = 0;
const ROW_COUNT = 1;
const STATES = 2;

const SUM_OF_NOTHING =
  "In push and persistent queries, as in ksqlDB, SUM is 0 for a group that has only NULL, which has happened in " +
  "this query; in standard SQL and pull queries it is NULL. Write SUM(COALESCE(x, 0)) for 0, or " +
  "CASE WHEN COUNT(x) > 0 THEN SUM(x) END for NULL.";

/** By aggregate function, the notice about a group without values. */
const OF_NOTHING = new Map([
  ["SUM", SUM_OF_NOTHING],
  ["AVG", differsFromPull("AVG is 0 instead of NULL for a group that has only NULL")],
]);

const ORDERING_AGGREGATES = new Set(["MIN", "MAX", "MIN_BY", "MAX_BY", "TOPK", "TOPKDISTINCT"]);

/** Lets the accumulator report the strings that it compares (XE34, XE35). */
function reporting(accumulator: Accumulator, onProblem: OnProblem): Accumulator {
  const report = reporterFor(onProblem);
  return {
    ...accumulator,
    add: (state, args, position, followsUpTo) =>
      typeof args[0] === "string" || typeof args[1] === "string"
        ? evaluateReporting((best) => accumulator.add(best, args, position, followsUpTo), state, report)
        : accumulator.add(state, args, position, followsUpTo),
    merge: (first, second) => evaluateReporting((best) => accumulator.merge(best, second), first, report),
  };
}

function hasFailed(state: GroupState, call: number): boolean {
  return state[FAILED] !== null && (state[FAILED] as number[]).includes(call);
}

function nullCountOf(state: GroupState, call: number): number {
  const marks = state[FAILED] as number[] | null;
  return marks !== null && marks[0]! < 0 ? -1 - marks[call]! : 0;
}

function rememberingLast(argsOf: (row: Row) => Row): (row: Row) => Row {
  let lastRow: Row | null = null;
  let args: Row = [];
  return (row) => {
    if (row !== lastRow) {
      args = argsOf(row);
      lastRow = row;
    }
    return args;
  };
}

export class Aggregator {
  readonly stateTypes: readonly SqlType[];
  readonly #names: readonly string[];
  readonly #accumulators: readonly Accumulator[];
  readonly #args: readonly ((row: Row) => Row)[];
  readonly #onProblem: OnProblem;
  readonly #onFailure: OnProblem = (problem) => this.#onProblem({ ...problem, isAggregate: true });
  /** The calls that give 0 without a value. */
  readonly #ksqlDbSums: readonly number[];
  readonly #unreportedSums: Set<number>;

  /** With `isHopping`, a row is added to many windows in turn, and its arguments are computed only once. */
  constructor(calls: readonly FunctionCall[], onProblem: OnProblem, isHopping = false) {
    const compiled = calls.map((call) => compileAggregate({ kind: "call", ...call }));
    this.#names = calls.map(({ name }) => name);
    this.#accumulators = compiled.map(({ accumulator }, call) =>
      ORDERING_AGGREGATES.has(this.#names[call]!) ? reporting(accumulator, onProblem) : accumulator,
    );
    const argsOfCalls = compiled.map(({ args }, call) =>
      rowFunctionOf(
        args.map((evaluate) => guarded(evaluate, onProblem, `an argument of ${this.#names[call]} was set to NULL`)),
      ),
    );
    this.#args = isHopping ? argsOfCalls.map(rememberingLast) : argsOfCalls;
    this.#onProblem = onProblem;
    this.#ksqlDbSums = calls.flatMap(({ name, isStandard }, at) => (OF_NOTHING.has(name) && !isStandard ? at : []));
    this.#unreportedSums = new Set(this.#ksqlDbSums);
    this.stateTypes = [arrayType(INTEGER), BIGINT, ...this.#accumulators.map(({ stateType }) => stateType)];
  }

  initial(): GroupState {
    const state: GroupState = [null, 0];
    for (const accumulator of this.#accumulators) state.push(accumulator.initial());
    return state;
  }

  /** `isRemovable` is set for the row of a table, which may be subtracted later. */
  add(state: GroupState, row: Row, position: number, followsUpTo = Infinity, isRemovable = false): GroupState {
    const accumulators = this.#accumulators;
    (state[ROW_COUNT] as number)++;
    for (let call = 0; call < accumulators.length; call++) {
      if (hasFailed(state, call)) continue;
      const args = this.#args[call]!(row);
      if (args[0] === null && state[ROW_COUNT] === 1) this.#reportSumOfNothing(call);
      if (args[0] === null && isRemovable) this.#countNull(state, call, 1);
      try {
        state[STATES + call] = accumulators[call]!.add(state[STATES + call]!, args, position, followsUpTo);
      } catch (error) {
        this.#fail(state, call, error);
      }
    }
    return state;
  }

  /** Returns null if that was the group's last row. */
  subtract(state: GroupState, row: Row): GroupState | null {
    const accumulators = this.#accumulators;
    if (--(state[ROW_COUNT] as number) === 0) return null;
    for (let call = 0; call < accumulators.length; call++) {
      if (hasFailed(state, call)) continue;
      const args = this.#args[call]!(row);
      if (args[0] === null) this.#countNull(state, call, -1);
      try {
        state[STATES + call] = accumulators[call]!.subtract!(state[STATES + call]!, args);
      } catch (error) {
        this.#fail(state, call, error);
      }
    }
    return state;
  }

  merge(first: GroupState, second: GroupState): GroupState {
    const accumulators = this.#accumulators;
    if (first[ROW_COUNT] === 0) return second;
    (first[ROW_COUNT] as number) += second[ROW_COUNT] as number;
    for (let call = 0; call < accumulators.length; call++) {
      if (hasFailed(first, call)) continue;
      try {
        if (hasFailed(second, call)) this.#markFailed(first, call);
        else first[STATES + call] = accumulators[call]!.merge(first[STATES + call]!, second[STATES + call]!);
      } catch (error) {
        this.#fail(first, call, error);
      }
    }
    return first;
  }

  appendResults(state: GroupState, row: Value[]): void {
    const accumulators = this.#accumulators;
    // `subtract` cannot check this: in an update, the group's only value leaves just before its replacement arrives.
    if (state[FAILED] !== null)
      for (const call of this.#unreportedSums)
        if (nullCountOf(state, call) === state[ROW_COUNT]) this.#reportSumOfNothing(call);
    for (let call = 0; call < accumulators.length; call++)
      try {
        row.push(hasFailed(state, call) ? null : accumulators[call]!.result(state[STATES + call]!));
      } catch (error) {
        reportError(this.#onFailure, `the result of ${this.#names[call]} was set to NULL`, error);
        row.push(null);
      }
  }

  /** Discards the state of the call that takes the most space. Returns false if none has a state. */
  failLargest(state: GroupState, sizeOf: (part: Value) => number, error: Error): boolean {
    const sizes = state.slice(STATES).map((part) => (part === null ? 0 : sizeOf(part)));
    const largest = Math.max(0, ...sizes);
    if (largest > 0) this.#fail(state, sizes.indexOf(largest), error);
    return largest > 0;
  }

  #reportSumOfNothing(call: number): void {
    if (this.#unreportedSums.delete(call))
      this.#onProblem({ reason: "nonstandard", message: OF_NOTHING.get(this.#names[call]!)!, at: null });
  }

  #countNull(state: GroupState, call: number, change: 1 | -1): void {
    if (!this.#ksqlDbSums.includes(call)) return;
    const counts = this.#names.map((_, at) => nullCountOf(state, at));
    // An earlier release may have added the row without counting it.
    counts[call] = Math.max(0, counts[call]! + change);
    const failed = (state[FAILED] as number[] | null)?.filter((mark) => mark >= 0) ?? [];
    const marks = counts.some((count) => count > 0) ? [...counts.map((count) => -1 - count), ...failed] : failed;
    state[FAILED] = marks.length > 0 ? marks : null;
  }

  /** Continuing without the value would give a wrong result that looks right. */
  #fail(state: GroupState, call: number, error: unknown): void {
    reportError(this.#onFailure, `${this.#names[call]} is NULL for one group from now on`, error);
    this.#markFailed(state, call);
  }

  #markFailed(state: GroupState, call: number): void {
    state[FAILED] = [...((state[FAILED] as number[] | null) ?? []), call];
    state[STATES + call] = null;
  }
}
