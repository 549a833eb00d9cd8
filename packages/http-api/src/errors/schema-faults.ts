/** Formats the errors from validating a value against a schema. */
export interface SchemaFault {
  readonly keyword: string;
  readonly schemaPath: string;
  /** JSON pointer to the value at fault. */
  readonly instancePath: string;
  readonly message: string;
  readonly params: unknown;
}

/** A value that is none of the constants it may be has several faults, none of which names them: one that does takes their place. */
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

/** Null where the value might also be something that is no constant. */
function choicesAt(path: string, faults: readonly SchemaFault[]): readonly string[] | null {
  const here = faults.filter((fault) => fault.instancePath === path && fault.keyword !== "anyOf");
  const constants = here.filter((fault) => fault.keyword === "const");
  const places = new Set(constants.map((fault) => fault.schemaPath));
  if (constants.length === 0 || here.some((fault) => !places.has(fault.schemaPath))) return null;
  return constants.map((fault) => String((fault.params as { allowedValue: unknown }).allowedValue));
}
