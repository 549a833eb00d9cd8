/** The stored state of one group, and how the aggregate functions of a query update it (XT6, XT7). */
import { compileAggregate } from "../expressions/compile.ts";
import type { Accumulator } from "../functions/definition.ts";
import { ValueError } from "../language/errors.ts";
import { arrayType, BIGINT, INTEGER, type SqlType } from "../language/types.ts";
import type { FunctionCall } from "../planner/plan.ts";
import { QueryFailure } from "../values/query-failure.ts";
import { evaluateReporting } from "../values/reporting.ts";
import type { Row, Value } from "../values/value.ts";
import { guarded, type OnProblem, reportError, reporterFor } from "./problems.ts";
import { rowFunctionOf } from "./row-functions.ts";

/**
 * Stored in changelogs: the indexes of the failed calls or NULL, the row count, and then each call's state.
 * Only a call without `isStrict` is marked as failed. A list that 0.6.0 stored may have negative numbers.
 */
export type GroupState = Value[];

const FAILED = 0;
const ROW_COUNT = 1;
const STATES = 2;

const ORDERING_AGGREGATES = new Set(["MIN", "MAX", "MIN_BY", "MAX_BY", "TOPK", "TOPKDISTINCT"]);

/** Lets the accumulator report the strings that it compares (XE36). */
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
  readonly #isStrict: boolean;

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
    this.#isStrict = calls.some(({ isStrict }) => isStrict);
    this.stateTypes = [arrayType(INTEGER), BIGINT, ...this.#accumulators.map(({ stateType }) => stateType)];
  }

  initial(): GroupState {
    const state: GroupState = [null, 0];
    for (const accumulator of this.#accumulators) state.push(accumulator.initial());
    return state;
  }

  add(state: GroupState, row: Row, position: number, followsUpTo = Infinity): GroupState {
    const accumulators = this.#accumulators;
    (state[ROW_COUNT] as number)++;
    for (let call = 0; call < accumulators.length; call++) {
      if (hasFailed(state, call)) continue;
      const args = this.#args[call]!(row);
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
    for (let call = 0; call < accumulators.length; call++)
      try {
        row.push(hasFailed(state, call) ? null : accumulators[call]!.result(state[STATES + call]!));
      } catch (error) {
        this.#report(call, `the result of ${this.#names[call]} was set to NULL`, error);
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

  #report(call: number, effect: string, error: unknown): void {
    if (this.#isStrict && error instanceof ValueError)
      throw new QueryFailure(`${this.#names[call]} has no result for a group: ${error.message}`);
    reportError(this.#onProblem, effect, error);
  }

  /** Continuing without the value would give a wrong result that looks right. */
  #fail(state: GroupState, call: number, error: unknown): void {
    this.#report(call, `${this.#names[call]} is NULL for one group from now on`, error);
    this.#markFailed(state, call);
  }

  #markFailed(state: GroupState, call: number): void {
    state[FAILED] = [...((state[FAILED] as number[] | null) ?? []), call];
    state[STATES + call] = null;
  }
}
