/** Shorthand for the declarations of scalar functions. */
import { SqlError, ValueError } from "../../language/errors.ts";
import { abbreviate } from "../../values/invalid-value.ts";
import type { Value } from "../../values/value.ts";
import type { Call, Implementation, ScalarFunction, ScalarOverload } from "../definition.ts";

export type Declaration = readonly [
  name: string,
  description: string,
  example: ScalarFunction["example"],
  ...overloads: ScalarOverload[],
];

export function declare(category: string, declarations: readonly Declaration[]): ScalarFunction[] {
  return declarations.map(([name, description, example, ...overloads]) => ({
    name,
    category,
    description,
    example,
    overloads,
  }));
}

export const volatile = (definition: ScalarFunction): ScalarFunction => ({ ...definition, isVolatile: true });

/** An implementation that is the same for every call. */
export function fixed(
  parameters: string,
  returns: ScalarOverload["returns"],
  run: Implementation<Value>,
): ScalarOverload {
  return { parameters, returns, implement: () => run };
}

export const acceptingNull = (overload: ScalarOverload): ScalarOverload => ({ ...overload, acceptsNull: true });

/** One overload for each number of the optional parameters, which follow the required ones. */
export function withOptional(overload: ScalarOverload, ...optional: readonly string[]): ScalarOverload[] {
  const longer = (_: string, index: number) => ({
    ...overload,
    parameters: [overload.parameters, ...optional.slice(0, index + 1)].join(", "),
  });
  return [overload, ...optional.map(longer)];
}

/** Rejects the statement if the argument is a literal for which `check` throws, instead of failing for every row. */
export function checkingLiteral(
  overload: ScalarOverload,
  index: number,
  check: (text: string, call: Call) => unknown,
): ScalarOverload {
  return {
    ...overload,
    implement(call, returnType) {
      const literal = call.constants[index];
      try {
        if (typeof literal === "string") check(literal, call);
      } catch (error) {
        throw error instanceof ValueError ? new SqlError(error.message) : error;
      }
      return overload.implement(call, returnType);
    },
  };
}

/** Looks up an option such as an encoding, whose name is not case-sensitive. */
export function choice<Option>(what: string, options: Readonly<Record<string, Option>>): (name: string) => Option {
  const byName = new Map(Object.entries(options).map(([name, option]) => [name.toUpperCase(), option]));
  return (name) => {
    const option = byName.get(name.toUpperCase());
    if (option !== undefined) return option;
    throw new ValueError(`'${abbreviate(name)}' is not a valid ${what}; use one of ${Object.keys(options).join(", ")}`);
  };
}
