/** What a value is, in Kafka Connect's words. Values without a schema are what JSON has. */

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
 * A value as connectors, transforms and converters hand it on. A struct and a map are objects; a whole number beyond 2^53 is a bigint; dates, times and
 * decimals (schemas with a name) are their numbers and bytes. In a map whose keys are not strings, each member's name
 * is the JSON text of its key.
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
  /** Of a struct, or what a plain type means: `org.apache.kafka.connect.data.Timestamp`. */
  readonly name?: string;
  readonly version?: number;
  readonly doc?: string;
  readonly default?: ConnectValue;
  readonly parameters?: Readonly<Record<string, string>>;
  /** Of a struct. */
  readonly fields?: readonly SchemaField[];
  /** Of an array. */
  readonly items?: Schema;
  /** Of a map. */
  readonly keys?: Schema;
  readonly values?: Schema;
}

export interface SchemaField {
  readonly field: string;
  readonly schema: Schema;
}

export interface SchemaAndValue {
  /** Absent or null: the value is what JSON has. */
  readonly schema?: Schema | null;
  readonly value: ConnectValue;
}

/** Names that give a plain type another meaning. */
export const TIMESTAMP = "org.apache.kafka.connect.data.Timestamp";
export const DATE = "org.apache.kafka.connect.data.Date";
export const TIME = "org.apache.kafka.connect.data.Time";
export const DECIMAL = "org.apache.kafka.connect.data.Decimal";
