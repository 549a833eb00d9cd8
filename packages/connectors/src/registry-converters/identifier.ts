/** Validates field and record names. Avro and Protobuf allow fewer names than tables and JSON do. */

const IDENTIFIER = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** Throws if the name is invalid. */
export function identifier(name: string, path: string, format: "Avro" | "Protobuf"): string {
  if (IDENTIFIER.test(name)) return name;
  throw new Error(
    `${path}: ${JSON.stringify(name)} is not a valid ${format} name, which allows only A to Z, digits and _; ` +
      "rename it with the transform ReplaceField$Value, or use the JsonSchema converter, which allows any name",
  );
}
