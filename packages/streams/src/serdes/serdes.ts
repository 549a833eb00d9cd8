import type { ProtobufSerdeOptions, RegistrySerdeOptions } from "../api/registry.ts";
import type { Serde } from "../api/serde.ts";
import { BIGINT, BOOLEAN, DOUBLE, FLOAT, INTEGER, LONG, SHORT } from "./numbers.ts";
import { AVRO, JSON_SCHEMA, PROTOBUF } from "./registry/formats.ts";
import { RegistrySerde } from "./registry/registry-serde.ts";
import { rejectValue } from "./reject-value.ts";
import { JSON_TEXT, STRING } from "./text.ts";
import { sessionWindowed, timeWindowed } from "./windowed.ts";

/** Copies both ways: the input is part of a whole fetch response, and the output is sent later. */
const BYTES: Serde<Uint8Array> = {
  serialize: (value) =>
    value instanceof Uint8Array ? Buffer.from(value) : rejectValue("bytes", value, "expected a Uint8Array"),
  deserialize: (bytes) => Buffer.from(bytes),
};

/** The built-in serdes. Strings, numbers and windowed keys have the same bytes as in Java. */
export const serdes = {
  string: (): Serde<string> => STRING,
  /**
   * An integer beyond 2^53 is read as a bigint, and a bigint is written exactly. `T` is not checked. Keys are compared
   * by their bytes, so objects with the same properties in another order are different keys.
   */
  json: <T = unknown>(): Serde<T> => JSON_TEXT as Serde<T>,
  bytes: (): Serde<Uint8Array> => BYTES,
  boolean: (): Serde<boolean> => BOOLEAN,
  short: (): Serde<number> => SHORT,
  integer: (): Serde<number> => INTEGER,
  /** A 64-bit integer as a number. It rejects values beyond 2^53. */
  long: (): Serde<number> => LONG,
  /** A 64-bit integer as a bigint. */
  bigint: (): Serde<bigint> => BIGINT,
  float: (): Serde<number> => FLOAT,
  double: (): Serde<number> => DOUBLE,
  /** Changes only the type, so that the compiler checks the handling of null keys or tombstones. */
  nullable: <T>(serde: Serde<T>): Serde<T | null> => serde,
  /** The Schema Registry's formats, with Confluent's framing. `T` is not checked against the schema. */
  avro: <T = unknown>(options: RegistrySerdeOptions): Serde<T> => new RegistrySerde(AVRO, options),
  protobuf: <T = unknown>(options: ProtobufSerdeOptions): Serde<T> => new RegistrySerde(PROTOBUF, options),
  jsonSchema: <T = unknown>(options: RegistrySerdeOptions): Serde<T> => new RegistrySerde(JSON_SCHEMA, options),
  timeWindowed,
  sessionWindowed,
};
