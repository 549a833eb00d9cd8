import type { ParsedSchema, SchemaType } from "@vitrine/formats/codecs";
import type { Format } from "../../catalog/definitions.ts";
import type { SqlType } from "../../language/types.ts";
import type { Value } from "../../values/value.ts";
import type { Shape } from "../shape.ts";

/** What differs between Avro, Protobuf and JSON Schema. Its functions throw if a schema or a value does not fit. */
export interface SchemaFormat {
  readonly type: SchemaType;
  /** The text of the schema that is registered for a type. Keys depend on its id, so it must not change. */
  generate(type: SqlType, format: Format): string;
  shapeOf(schema: ParsedSchema, format: Format): Shape;
  /** `schema` is the one that the payloads were written with. */
  reader(schema: ParsedSchema, type: SqlType, wanted?: readonly boolean[]): (payload: Uint8Array) => Value;
  writer(schema: ParsedSchema, type: SqlType, format: Format, isGenerated: boolean): (value: Value) => Uint8Array;
}

/** The key or the value of a topic. */
export interface TopicPart {
  readonly topic: string;
  readonly isKey: boolean;
  readonly format: Format;
}

export function subjectOf({ topic, isKey }: Omit<TopicPart, "format">): string {
  return `${topic}-${isKey ? "key" : "value"}`;
}

export interface SchemaWriter {
  readonly id: number;
  readonly write: (value: Value) => Uint8Array;
}
