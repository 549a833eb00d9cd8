/**
 * Writes the text of `jsonWriterFor` directly as UTF-8. Joining a string for each field and then encoding the result
 * takes three times as long as `JSON.stringify`.
 */
import type { SqlType } from "../language/types.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import type { Row, Value } from "../values/value.ts";

type Writer = (value: Value) => void;

const SCRATCH_BYTES = 64 * 1024;
/** Up to this length, a loop is faster than a call into Node. */
const SHORT_CHARS_MAX = 64;
const [SPACE, QUOTE, BACKSLASH, ASCII_MAX] = [0x20, 0x22, 0x5c, 0x7f];

const scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);

// Writing is synchronous and never nested, so all writers share this state.
let output = scratch;
let length = 0;

function reserve(sizeBytes: number): void {
  if (length + sizeBytes <= output.length) return;
  const larger = Buffer.allocUnsafeSlow(2 * (length + sizeBytes));
  output.copy(larger, 0, 0, length);
  output = larger;
}

function append(text: string): void {
  // UTF-8 has at most three bytes for a UTF-16 code unit.
  reserve(3 * text.length);
  const bytes = output;
  const start = length;
  let bits = text.length > SHORT_CHARS_MAX ? ASCII_MAX + 1 : 0;
  for (let index = 0; index < text.length && bits <= ASCII_MAX; index++)
    bits |= bytes[start + index] = text.charCodeAt(index);
  length = start + (bits <= ASCII_MAX ? text.length : bytes.write(text, start));
}

function appendString(value: Value): void {
  if (typeof value !== "string" || value.length > SHORT_CHARS_MAX) return append(JSON.stringify(value));
  reserve(value.length + 2);
  const bytes = output;
  let at = length;
  bytes[at++] = QUOTE;
  for (let index = 0; index < value.length; index++) {
    const code = value.charCodeAt(index);
    if (code < SPACE || code > ASCII_MAX || code === QUOTE || code === BACKSLASH) return append(JSON.stringify(value));
    bytes[at++] = code;
  }
  bytes[at++] = QUOTE;
  length = at;
}

function appendBytes(part: Uint8Array): void {
  reserve(part.length);
  const bytes = output;
  const start = length;
  for (let index = 0; index < part.length; index++) bytes[start + index] = part[index]!;
  length = start + part.length;
}

function writerFor(type: SqlType): Writer {
  if (type.kind === "STRING") return appendString;
  if (type.kind !== "STRUCT" || type.fields.length === 0) {
    const print = jsonWriterFor(type, { times: "number" });
    return (value) => append(print(value));
  }
  const prefixes = type.fields.map(({ name }, index) =>
    Buffer.from(`${index === 0 ? "{" : ","}${JSON.stringify(name)}:`),
  );
  const writers = type.fields.map((field) => writerFor(field.type));
  return (value) => {
    if (value === null) return append("null");
    for (let index = 0; index < writers.length; index++) {
      appendBytes(prefixes[index]!);
      writers[index]!((value as Row)[index] ?? null);
    }
    append("}");
  };
}

export interface JsonEncoder {
  readonly toBytes: (value: Value) => Uint8Array;
  readonly toBinaryString: (value: Value) => string;
}

export function jsonEncoderFor(type: SqlType): JsonEncoder {
  const write = writerFor(type);
  /** Returns the buffer whose first `length` bytes are the value. */
  const written = (value: Value) => {
    length = 0;
    write(value);
    const bytes = output;
    output = scratch;
    return bytes;
  };
  return {
    toBytes(value) {
      const bytes = written(value);
      const copy = Buffer.allocUnsafe(length);
      bytes.copy(copy, 0, 0, length);
      return copy;
    },
    toBinaryString: (value) => written(value).toString("latin1", 0, length),
  };
}
