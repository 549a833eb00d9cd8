/** Rejects an aggregate that would come back from a JSON store without its methods (SS13). */
import { TopologyError } from "../api/errors.ts";
import { JSON_TEXT } from "../serdes/text.ts";
import { shown } from "../values.ts";
import type { UserFunction } from "./arguments.ts";
import type { BuildContext, OptionalSerdes } from "./context.ts";
import type { Aggregation } from "./stream-aggregates.ts";

export function checkedAggregation(
  aggregation: Aggregation,
  context: BuildContext,
  options: OptionalSerdes,
): Aggregation {
  const { label, initializer } = aggregation;
  if (label !== "aggregate") return aggregation;
  return { ...aggregation, initializer: checkedInitializer(initializer!, context, options) };
}

/** Only the first initial value is checked, so there is no cost per record. */
export function checkedInitializer(
  initializer: UserFunction,
  context: BuildContext,
  options: OptionalSerdes,
): UserFunction {
  if (context.serdes(options).value !== JSON_TEXT) return initializer;
  let isChecked = false;
  return () => {
    const initial = initializer();
    if (!isChecked) rejectMethods(initial);
    isChecked = true;
    return initial;
  };
}

function rejectMethods(initial: unknown): void {
  const parts = new Set([initial]);
  for (const part of parts) {
    // The serde itself rejects built-in classes, such as Map.
    const isObject = Object.prototype.toString.call(part) === "[object Object]";
    if (isObject && hasMethods(Object.getPrototypeOf(part) as object | null))
      throw new TopologyError(
        `serdes.json() would read the aggregate ${shown(part)} back without its class; ` +
          'use plain objects, or pass a serde that restores the class in the option "value"',
      );
    if (isObject || Array.isArray(part)) for (const child of Object.values(part as object)) parts.add(child);
  }
}

function hasMethods(prototype: object | null): boolean {
  const parent = prototype && (Object.getPrototypeOf(prototype) as object | null);
  return parent !== null && (Reflect.ownKeys(prototype!).some((name) => name !== "constructor") || hasMethods(parent));
}
