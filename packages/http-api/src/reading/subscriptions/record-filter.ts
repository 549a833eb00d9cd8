import type { SubRecordsFrame } from "@vitrine/api";
import type { LogRecord } from "@vitrine/kafka-client";
import { isSelected, type KeyFilter, selectKeys } from "../shared-tail/state/key-index.ts";

export type RecordFilter = (record: LogRecord) => boolean;

/** A frame's filter, after `withStoredKey`. */
export type StoredFilter = KeyFilter & Pick<NonNullable<SubRecordsFrame["filter"]>, "header">;

/** Returns null if there are no conditions. All conditions must match. Strings are compared as UTF-8 bytes. */
export function recordFilter(spec: StoredFilter | undefined): RecordFilter | null {
  const keys = selectKeys(undefined, spec);
  if (spec?.header === undefined) return keys && ((record) => isSelected(keys, record));
  const { name } = spec.header;
  const value = Buffer.from(spec.header.value);
  return (record) =>
    isSelected(keys, record) &&
    record.headers.some((header) => header.key === name && header.value !== null && value.equals(header.value));
}
