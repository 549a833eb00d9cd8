/** How functions are declared. The type checker, DESCRIBE FUNCTION, completion and the manual all read this. */
import type { SqlType } from "../language/types.ts";
import type { Value } from "../values/value.ts";

/** One call in a query, after its overload was chosen and its arguments were converted to the parameter types. */
export interface Call {
  /** For a lambda, the type of its result. */
  readonly types: readonly SqlType[];
  /** The value of each argument that is a literal, otherwise undefined. */
  readonly constants: readonly (Value | undefined)[];
  /** See `Rules`. Only the call of an older stored plan lacks these two. */
  readonly isStandard: boolean;
  readonly isStrict: boolean;
  readonly isDecimal: boolean;
  readonly isDistinct: boolean;
  readonly spelling: string | undefined;
}

/** The argument of a scalar function's parameter with this declaration is checked for other units (XE32). */
export const EPOCH_MS_PARAMETER = "milliseconds BIGINT";

export interface Overload<Implementation> {
  /**
   * Such as `text STRING, start INT`, `items ARRAY<T>, fn (T) => U` or `first T, ...rest T`. A single letter is a type
   * variable. `DECIMAL` accepts any precision, `ANY` any type, and `UNIT` a time unit, passed as milliseconds.
   */
  readonly parameters: string;
  /** A type in the same notation. A function may throw a `SqlError`, which gets the position of the call. */
  readonly returns: string | { readonly text: string; readonly of: (call: Call) => SqlType };
  /** Runs once per call in a query. It may throw a `SqlError`, for example for an invalid literal pattern. */
  readonly implement: (call: Call, returnType: SqlType) => Implementation;
}

/** Parameters are typed by each implementation. A lambda arrives as a function. It may throw a `ValueError`. */
export type Implementation<Result> = (...args: never[]) => Result;

export interface FunctionDefinition<O> {
  readonly name: string;
  readonly category: string;
  /** One or two sentences for users. */
  readonly description: string;
  /** An expression, and its result as JSON. The manual prints them, and a test evaluates them. */
  readonly example: readonly [sql: string, result: string];
  /** In order of preference. */
  readonly overloads: readonly O[];
}

export interface ScalarOverload extends Overload<Implementation<Value>> {
  /** Without it, the result is NULL if an argument is, and the implementation is not called. */
  readonly acceptsNull?: true;
  /** The implementation gets only the first argument that is not NULL, and later ones are not evaluated. */
  readonly stopsAtFirstValue?: true;
}

export interface ScalarFunction extends FunctionDefinition<ScalarOverload> {
  /** Its result differs between calls, so it must not be computed in advance. */
  readonly isVolatile?: true;
}

/** It is also called with null arguments. */
export type TableFunction = FunctionDefinition<Overload<Implementation<readonly Value[]>>>;

/**
 * The state is a value of `stateType`, which is stored in changelogs and therefore permanent. `add` and `subtract` also
 * get null arguments. They may modify and return the state, which no other code holds.
 */
export interface Accumulator {
  readonly stateType: SqlType;
  initial(): Value;
  /**
   * `position` is the record's offset, or its timestamp if rows were regrouped from several partitions. The record then
   * comes after the earlier ones with a position up to `followsUpTo`, and before the others.
   */
  add(state: Value, args: readonly Value[], position: number, followsUpTo?: number): Value;
  /** Absent if the function cannot aggregate a table. */
  subtract?(state: Value, args: readonly Value[]): Value;
  /** Combines two sessions. `first` is the earlier one. */
  merge(first: Value, second: Value): Value;
  /** Must not share anything modifiable with the state. It may throw a `ValueError`, as SUM does on overflow. */
  result(state: Value): Value;
}

/** Its example aggregates a column X with the values 1, 2, 2 and NULL. */
export type AggregateFunction = FunctionDefinition<Overload<Accumulator>>;
