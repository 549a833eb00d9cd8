/** Names that link Connect's schemas to Protobuf's. */

/** Followed by a number, for structs without a name, as in Confluent's converter. */
export const UNNAMED = "ConnectDefault";

export const TIMESTAMP_MESSAGE = "google.protobuf.Timestamp";
export const DATE_MESSAGE = "google.type.Date";
export const TIME_MESSAGE = "google.type.TimeOfDay";
export const DECIMAL_MESSAGE = "confluent.type.Decimal";
export const WRAPPER = /^google\.protobuf\.(?:Double|Float|U?Int64|U?Int32|Bool|String|Bytes)Value$/;

/** A parameter of `(confluent.field_meta)` with the logical type of a field. Not Confluent's. */
export const LOGICAL_NAME = "connect.name";
/** Debezium's logical types, which are written as their underlying type with that parameter. */
export const DEBEZIUM_TYPE = /^io\.debezium\.(?:time|data)\./;
/** Connect's parameter for what `(confluent.field_meta)` calls `precision`. */
export const PRECISION = "connect.decimal.precision";

export const DAY_MS = 86_400_000;

/** Connect has no type for these well-known messages, so it gets their JSON as a string. */
export function isJsonText(typeName: string): boolean {
  const isString = typeName === "google.protobuf.Duration" || typeName === "google.protobuf.FieldMask";
  return (
    typeName.startsWith("google.protobuf.") && !isString && typeName !== TIMESTAMP_MESSAGE && !WRAPPER.test(typeName)
  );
}
