/** The settings that only the Protobuf converter has. */
import { flagOf } from "../converter-settings.ts";

export interface ProtobufOptions {
  /** Whether characters that Protobuf does not allow in names are replaced. */
  readonly scrubsNames: boolean;
  /** Whether null stays null in an optional field that has a default. */
  readonly keepsNulls: boolean;
  /** Whether optional scalars are written as wrapper types instead of `optional` fields. */
  readonly wrapsNullables: boolean;
  /** Whether enums are read as numbers instead of names. */
  readonly numbersEnums: boolean;
  /** Whether unknown fields and extensions, which a struct cannot hold, are dropped instead of rejected. */
  readonly dropsUnknown: boolean;
  /** What happens to a null that its field cannot express: a flag or an error, or else the field's empty value. */
  readonly nulls: "exact" | "empty";
  /** Whether the converter may register a new version. */
  readonly registers: boolean;
  readonly uint64: "long" | "decimal";
  readonly timestamps: "exact" | "truncate" | "string";
}

/** Throws if a setting is invalid or not supported. */
export function readProtobufOptions(settings: ReadonlyMap<string, string>): ProtobufOptions {
  for (const [name, supported] of [
    ["generalized.sum.type.support", false],
    ["generate.struct.for.nulls", false],
    ["wrapper.for.raw.primitives", false],
    ["flatten.unions", true],
  ] as const)
    if (flagOf(settings, name, supported) !== supported)
      throw new Error(`${name}=${!supported} is not supported; remove it`);
  const oneOf = <const Mode extends string>(name: string, modes: readonly Mode[]): Mode => {
    const text = settings.get(name)?.trim().toLowerCase() ?? modes[0];
    const mode = modes.find((known) => known === text);
    if (mode === undefined) throw new Error(`${name} must be one of ${modes.join(", ")}, not ${text}`);
    return mode;
  };
  return {
    scrubsNames: flagOf(settings, "scrub.invalid.names", false),
    keepsNulls: flagOf(settings, "ignore.default.for.nullables", true),
    wrapsNullables: flagOf(settings, "wrapper.for.nullables", false),
    numbersEnums: flagOf(settings, "int.for.enums", false),
    dropsUnknown: flagOf(settings, "ignore.unknown.fields", false),
    nulls: oneOf("null.handling.mode", ["exact", "empty"]),
    registers: flagOf(settings, "auto.register.schemas", true),
    uint64: oneOf("uint64.handling.mode", ["long", "decimal"]),
    timestamps: oneOf("timestamp.handling.mode", ["exact", "truncate", "string"]),
  };
}
