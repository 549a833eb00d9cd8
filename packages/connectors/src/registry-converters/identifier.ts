/** Validates field and record names. Avro and Protobuf allow fewer names than tables and JSON do. */

const IDENTIFIER = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** Throws where the format has no such name. */
export function identifier(name: string, place: string, format: "Avro" | "Protobuf"): string {
  if (IDENTIFIER.test(name)) return name;
  throw new Error(
    `${place}: ${JSON.stringify(name)} is not a valid ${format} name, which allows only A to Z, digits and _; ` +
      "rename it with the transform ReplaceField$Value, or use the JsonSchema converter, which allows any name",
  );
}
