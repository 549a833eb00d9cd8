/** The annotations that Confluent's converters add to Avro schemas, so that the Connect schema can be restored. */

export const UNION = "io.confluent.connect.avro.Union";
/** The parameter that holds an enum's name. It is also the prefix of one parameter per symbol. */
export const ENUM = "io.confluent.connect.avro.Enum";
/** The record name of an unnamed struct. */
export const UNNAMED = "io.confluent.connect.avro.ConnectDefault";
export const FIXED_SIZE = "connect.fixed.size";
export const PRECISION = "connect.decimal.precision";
export const DEFAULT_PRECISION = 64;
/**
 * The name of a fixed decimal in a union, which must stay distinct from a bytes branch. Confluent has no such
 * parameter.
 */
export const FIXED_NAME = "connect.fixed.name";

/** `scrub.invalid.names`: URL-encoded, then `_` for what Avro does not allow, and `x` before a leading non-letter. */
export function scrubbed(name: string): string {
  if (/^[A-Za-z_]\w*$/.test(name)) return name;
  const encoded = new URLSearchParams({ n: name }).toString().slice("n=".length);
  return (/^[A-Za-z_]/.test(encoded) ? encoded : `x${encoded}`).replaceAll(/\W/g, "_");
}

export function scrubbedFullName(name: string): string {
  return name.split(".").map(scrubbed).join(".");
}
