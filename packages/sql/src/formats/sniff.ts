/** What bytes of an unknown format may be. */
import { isUtf8 } from "node:buffer";
import { parseWithSource } from "@vitrine/formats/json";
import type { FetchedSchema } from "@vitrine/formats/registry-client";
import type { ProtobufSchema } from "@vitrine/formats/codecs";
import { bufferOf } from "@vitrine/streams/shared-serdes";
import type { Format } from "../catalog/definitions.ts";
import { FORMAT_NAMES, parseSchema } from "./registry/schemas.ts";

/** Binary numbers are often valid UTF-8, but have control characters other than these: tab, line ends and escape. */
// oxlint-disable-next-line no-control-regex -- that is what it looks for
const CONTROL = /[\0-\x08\x0b\x0c\x0e-\x1a\x1c-\x1f\x7f]/;

/** Null if the bytes are not readable text. */
export function textIn(bytes: Uint8Array): string | null {
  const text = isUtf8(bytes) ? bufferOf(bytes).toString() : null;
  return text === null || CONTROL.test(text) ? null : text;
}

/** Undefined if the text is not JSON. */
export function jsonIn(text: string | null): unknown {
  try {
    return text === null ? undefined : parseWithSource(text.replace(/^\ufeff/, ""));
  } catch {
    return undefined;
  }
}

/** The format of a payload. Throws if it is not a Protobuf message of a schema of that type. */
export function formatOfPayload(schema: FetchedSchema, payload: Uint8Array | null): Format {
  const format = { name: FORMAT_NAMES[schema.type], isWrapped: true };
  if (schema.type !== "PROTOBUF" || payload === null) return format;
  const parsed = parseSchema(schema, format) as ProtobufSchema;
  const { typeName } = parsed.decodeNative(payload, parsed).message;
  return typeName === parsed.name ? format : { ...format, schemaFullName: typeName };
}
