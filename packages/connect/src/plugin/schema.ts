/** Kafka Connect's data model. A value without a schema is a plain JSON value. */

export type SchemaType =
  | "int8"
  | "int16"
  | "int32"
  | "int64"
  | "float32"
  | "float64"
  | "boolean"
  | "string"
  | "bytes"
  | "array"
  | "map"
  | "struct";

/**
 * A value as it passes between connectors, transforms and converters. Structs and maps are objects, and an integer
 * beyond 2^53 is a bigint. Dates, times and decimals (logical types) are their underlying numbers and bytes. In a map
 * whose keys are not strings, each member's name is the JSON text of its key.
 */
export type ConnectValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly ConnectValue[]
  | { readonly [name: string]: ConnectValue };

export interface Schema {
  readonly type: SchemaType;
  /** The value may be null. Default false. */
  readonly optional?: boolean;
  /** The name of a struct, or of a logical type such as `org.apache.kafka.connect.data.Timestamp`. */
  readonly name?: string;
  readonly version?: number;
  readonly doc?: string;
  readonly default?: ConnectValue;
  readonly parameters?: Readonly<Record<string, string>>;
  /** The fields of a struct. */
  readonly fields?: readonly SchemaField[];
  /** The schema of an array's items. */
  readonly items?: Schema;
  /** The schema of a map's keys; `values` is the schema of its values. */
  readonly keys?: Schema;
  readonly values?: Schema;
}

export interface SchemaField {
  readonly field: string;
  readonly schema: Schema;
}

export interface SchemaAndValue {
  /** Absent or null for a schemaless value, which is plain JSON. */
  readonly schema?: Schema | null;
  readonly value: ConnectValue;
}

/** The schema names of the logical types. */
export const TIMESTAMP = "org.apache.kafka.connect.data.Timestamp";
export const DATE = "org.apache.kafka.connect.data.Date";
export const TIME = "org.apache.kafka.connect.data.Time";
export const DECIMAL = "org.apache.kafka.connect.data.Decimal";
