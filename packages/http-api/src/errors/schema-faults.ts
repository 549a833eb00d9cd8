/** Formats the errors from validating a value against a schema. */
export interface SchemaFault {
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
export function nameChoices<Fault extends SchemaFault>(faults: readonly Fault[]): readonly Fault[] {
  const told = new Set<string>();
  return faults.flatMap((fault) => {
    const choices = choicesAt(fault.instancePath, faults);
    if (choices === null) return [fault];
    if (told.has(fault.instancePath)) return [];
    told.add(fault.instancePath);
    return [
      { ...fault, message: choices.length === 1 ? `must be ${choices[0]}` : `must be one of ${choices.join(", ")}` },
    ];
  });
}

/** Returns null if the union has non-constant alternatives. */
function choicesAt(path: string, faults: readonly SchemaFault[]): readonly string[] | null {
  const here = faults.filter((fault) => fault.instancePath === path && fault.keyword !== "anyOf");
  const constants = here.filter((fault) => fault.keyword === "const");
  const places = new Set(constants.map((fault) => fault.schemaPath));
  if (constants.length === 0 || here.some((fault) => !places.has(fault.schemaPath))) return null;
  return constants.map((fault) => String((fault.params as { allowedValue: unknown }).allowedValue));
}
