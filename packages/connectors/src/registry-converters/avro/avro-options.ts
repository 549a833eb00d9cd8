/** The settings that only Confluent's Avro converter has. */
import { flagOf } from "../converter-settings.ts";

export interface AvroOptions {
  /** Whether Connect's names, versions and parameters are stored in the Avro schema. */
  readonly writesMetadata: boolean;
  /** Whether characters that Avro does not allow in names are replaced. */
  readonly scrubsNames: boolean;
  /** Whether null stays null in an optional field that has a default. */
  readonly keepsNulls: boolean;
  /** Whether the fields of a union's struct have the full names of its branches. */
  readonly qualifiesBranches: boolean;
}

/** Throws if a setting is invalid or not supported. */
export function readAvroOptions(settings: ReadonlyMap<string, string>): AvroOptions {
  for (const [name, supported] of [
    ["generalized.sum.type.support", false],
    ["flatten.singleton.unions", true],
  ] as const)
    if (flagOf(settings, name, supported) !== supported)
      throw new Error(`${name}=${!supported} is not supported; remove it`);
  return {
    writesMetadata: flagOf(settings, "connect.meta.data", true),
    scrubsNames: flagOf(settings, "scrub.invalid.names", false),
    keepsNulls: flagOf(settings, "ignore.default.for.nullables", true),
    qualifiesBranches: flagOf(settings, "enhanced.avro.schema.support", false),
  };
}
