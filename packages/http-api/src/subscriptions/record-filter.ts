import { type SubRecordsFrame, unquoteJson } from "@vitrine/api";
import type { LogRecord } from "@vitrine/kafka-client";

/** `keyJson` is the schema-decoded key, or null if it was not decoded. */
export type RecordFilter = (record: LogRecord, keyJson: string | null) => boolean;

const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

export function matchesDecodedKeys(frame: Pick<SubRecordsFrame, "value_format" | "key_match">): boolean {
  return frame.key_match === undefined ? frame.value_format === "schema" : frame.key_match === "decoded";
}

/**
 * Returns null if there are no conditions. All conditions must match. Strings are compared as UTF-8 bytes, and a key
 * may match in its stored or decoded form. With `keyMatch` "decoded", a key that is a JSON string also matches with or
 * without its quotes, as in a lookup.
 */
export function recordFilter(
  spec: SubRecordsFrame["filter"],
  keyMatch?: SubRecordsFrame["key_match"],
): RecordFilter | null {
  if (spec === undefined) return null;
  const tests: RecordFilter[] = [];
  const { key: keyText, key_prefix: prefixText } = spec;
  if (keyText !== undefined && keyMatch === "decoded") {
    const wanted = unquoteJson(keyText);
    tests.push(({ key }, keyJson) => key !== null && unquoteJson(keyJson ?? UTF8.decode(key)) === wanted);
  } else if (keyText !== undefined) {
    const key = Buffer.from(keyText);
    tests.push(
      (record, keyJson) => (record.key !== null && key.equals(record.key)) || unquoteJson(keyJson) === keyText,
    );
  }
  if (prefixText !== undefined) {
    const prefix = Buffer.from(prefixText);
    tests.push(
      (record, keyJson) =>
        (record.key !== null && prefix.equals(record.key.subarray(0, prefix.length))) ||
        unquoteJson(keyJson)?.startsWith(prefixText) === true,
    );
  }
  if (spec.header !== undefined) {
    const { name } = spec.header;
    const value = Buffer.from(spec.header.value);
    tests.push((record) =>
      record.headers.some((header) => header.key === name && header.value !== null && value.equals(header.value)),
    );
  }
  return tests.length === 0 ? null : (record, keyJson) => tests.every((test) => test(record, keyJson));
}
