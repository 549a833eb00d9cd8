/** The keys that a write's query gives its records: the text of `key`, or each value's field `key_field`. */
import { rejectRequest } from "@vitrine/api";
import { rejectParameter } from "../http/query.ts";
import { withPosition } from "./envelope.ts";
import { decodeBytes, JsonSyntaxError, scanText, type Span, walkObject } from "./json-scanner.ts";

const OPEN_BRACE = 0x7b;
const QUOTE = 0x22;
const FIRST_OF_NULL = 0x6e;

export interface KeyOptions {
  readonly key: Uint8Array | null;
  readonly keyField: string | null;
}

/**
 * A string field gives its text, and any other its JSON as it was written, so `"7"` and `7` are the same key. A field
 * that is null gives no key.
 */
export function keyOf(value: Uint8Array | null, { key, keyField }: KeyOptions): Uint8Array | null {
  if (keyField === null) return key;
  const span = value && fieldOf(value, keyField);
  if (value === null || span === null)
    return rejectRequest("unknown-column", `the value has no field ${JSON.stringify(keyField)} to take its key from`, {
      hint: "send JSON objects with that field at the top level, and set it to null for a record without a key",
    });
  const { start, end } = span;
  if (value[start] === FIRST_OF_NULL) return null;
  return value[start] === QUOTE
    ? withPosition(value, () => decodeBytes(value, start, end))
    : value.subarray(start, end);
}

/**
 * `keyOf` for the values of one stream. `key=id` names a column of a CSV file, so people also try it with NDJSON, where
 * it would give every record the key "id", and compaction would then keep only the last. So if the first value has a
 * field of that name, every value is rejected.
 */
export function keysOfStream(options: KeyOptions): (value: Uint8Array) => Uint8Array | null {
  if (options.key === null) return (value) => keyOf(value, options);
  const name = Buffer.from(options.key).toString();
  let isAmbiguous: boolean | undefined;
  return (value) => {
    isAmbiguous ??= fieldOf(value, name) !== null;
    if (!isAmbiguous) return options.key;
    return rejectParameter(
      "?key",
      `would give every record the key ${JSON.stringify(name)}, but the first has a field of that name`,
      `to take each key from that field, replace key with key_field; for one constant key, send envelopes to /records`,
    );
  };
}

/** The last field of that name, as in `JSON.parse`. Null if there is none, or the value is not a JSON object. */
function fieldOf(value: Uint8Array, name: string): Span | null {
  let found: Span | null = null;
  const note = (member: string, span: Span) => {
    if (member === name) found = span;
  };
  try {
    scanText(value, 0, value.length, (_, at, end) =>
      value[at] === OPEN_BRACE ? walkObject(value, at, end, note) : end,
    );
    return found;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return null;
    throw error;
  }
}
