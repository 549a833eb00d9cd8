/** The annotations that Confluent's converters add to Avro schemas, so that the Connect schema can be restored. */

export const UNION = "io.confluent.connect.avro.Union";
/** A parameter with the name of the enum; below it, one for each symbol. */
export const ENUM = "io.confluent.connect.avro.Enum";
/** Of a struct without a name. */
export const UNNAMED = "io.confluent.connect.avro.ConnectDefault";
export const FIXED_SIZE = "connect.fixed.size";
export const PRECISION = "connect.decimal.precision";
export const PRECISION_UNLESS_SAID = 64;
/** Of a fixed that is a Decimal, in a union: it may stand beside bytes, so it must stay a fixed. Not Confluent's. */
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
