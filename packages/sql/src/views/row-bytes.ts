import type { SerdeContext } from "@vitrine/streams";
import { internalSerde } from "../formats/internal.ts";
import type { SqlType } from "../language/types.ts";
import type { Row } from "../values/value.ts";

/** The internal format does not depend on a topic. */
const CONTEXT: SerdeContext = { topic: "", isKey: false, headers: [] };

export interface RowBytes {
  encode(row: Row): Uint8Array;
  decode(bytes: Uint8Array): Row;
}

export function rowBytes(types: readonly SqlType[]): RowBytes {
  const serde = internalSerde(types);
  return { encode: (row) => serde.serialize(row, CONTEXT)!, decode: (bytes) => serde.deserialize(bytes, CONTEXT) };
}
