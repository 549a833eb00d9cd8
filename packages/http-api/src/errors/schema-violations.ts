/** Finds and formats the errors from validating a value against a schema. */
import type { Validator } from "typebox/compile";
import { bodyMemory } from "@vitrine/http-server";

export interface SchemaViolation {
  readonly keyword: string;
  readonly schemaPath: string;
  /** The JSON Pointer of the invalid value. */
  readonly instancePath: string;
  readonly message: string;
  readonly params: unknown;
}

/**
 * A value that matches none of a union's constants has one error per constant. This merges them into one error that
 * lists the choices.
 */
export function nameChoices<Violation extends SchemaViolation>(violations: readonly Violation[]): readonly Violation[] {
  const reported = new Set<string>();
  return violations.flatMap((violation) => {
    const choices = choicesAt(violation.instancePath, violations);
    if (choices === null) return [violation];
    if (reported.has(violation.instancePath)) return [];
    reported.add(violation.instancePath);
    return [
      {
        ...violation,
        message: choices.length === 1 ? `must be ${choices[0]}` : `must be one of ${choices.join(", ")}`,
      },
    ];
  });
}

/** Returns null if the union has non-constant alternatives. */
function choicesAt(path: string, violations: readonly SchemaViolation[]): readonly string[] | null {
  const here = violations.filter((violation) => violation.instancePath === path && violation.keyword !== "anyOf");
  const constants = here.filter((violation) => violation.keyword === "const");
  const schemaPaths = new Set(constants.map((violation) => violation.schemaPath));
  if (constants.length === 0 || here.some((violation) => !schemaPaths.has(violation.schemaPath))) return null;
  return constants.map((violation) => String((violation.params as { allowedValue: unknown }).allowedValue));
}

/** The validator reports only a few errors, but it keeps some state for every invalid value until it has seen all. */
const INVALID_VALUE_HEAP_BYTES = 800;

/** The errors of a value that failed its check, or one general error if the heap is too small to find them (BM6). */
export function violationsOf(validator: Validator, value: unknown): ReturnType<Validator["Errors"]> {
  const valuesMax = Math.floor(bodyMemory.bytesMax / 2 / INVALID_VALUE_HEAP_BYTES);
  if (!hasMoreValues(value, valuesMax)) return validator.Errors(value);
  const message =
    `does not match the schema; with more than ${valuesMax} values, the server cannot locate the error, so send ` +
    "a shorter list";
  return [{ keyword: "maxItems", schemaPath: "#", instancePath: "", params: { limit: valuesMax }, message }];
}

/** Not recursive, because a frame may be nested to any depth. */
function hasMoreValues(root: unknown, valuesMax: number): boolean {
  const values = [root];
  for (const value of values) {
    if (typeof value !== "object" || value === null) continue;
    for (const child of Array.isArray(value) ? value : Object.values(value))
      if (values.push(child) > valuesMax) return true;
  }
  return false;
}
