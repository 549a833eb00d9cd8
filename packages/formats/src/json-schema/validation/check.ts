/** The compiled form of a schema's keywords. */
import type { Pattern } from "../pattern.ts";
import type { Draft } from "./drafts.ts";
import type { Failure } from "./failure.ts";
import type { Resource } from "./resources.ts";

/** Names or indexes that keywords have applied to; null unless an `unevaluated` keyword needs them. */
export type Evaluated = Set<string | number> | null;

/** The resources with dynamic anchors that validation has entered, the outermost first. */
export type DynamicScope = readonly Resource[];

/** null: valid. */
export type Check<Value = unknown> = (value: Value, evaluated: Evaluated, scope: DynamicScope) => Failure | null;

/** One schema object while it is compiled. */
export interface Site {
  readonly draft: Draft;
  /** The keyword's value; undefined if it is absent, or if the schema's draft is older than `since`. */
  keyword(name: string, since?: Draft): unknown;
  subschema(schema: unknown): Check;
  pattern(source: string): Pattern;
}

/** The schema itself is at fault, in a part that the value has reached. */
export class UnusableSchema extends Error {}

/** The first failure. */
export function allOf<Value>(checks: readonly Check<Value>[]): Check<Value> {
  if (checks.length === 1) return checks[0]!;
  return (value, evaluated, scope) => {
    for (const check of checks) {
      const failed = check(value, evaluated, scope);
      if (failed !== null) return failed;
    }
    return null;
  };
}
