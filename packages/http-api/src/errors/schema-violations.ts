/** Formats the errors from validating a value against a schema. */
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
