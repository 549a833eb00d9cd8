/**
 * Applies a filter as a search does, and notices where that cannot be done. A search then simply finds nothing, but an
 * assertion would conclude that the record is absent.
 */
import { isUtf8 } from "node:buffer";
import { FilteredRecord, type RecordFilter } from "@vitrine/api";
import { RecordTexts } from "@vitrine/operations";
import type { LogRecord } from "@vitrine/kafka-client";
import { jsonOf } from "../schemas/decoded-records.ts";
import type { RecordPart } from "../schemas/schema-values.ts";
import type { DecodedPart } from "../serdes/decode-part.ts";

/** Null for a part that has neither a schema nor a serde. */
export type DecodedParts = Readonly<Record<RecordPart, DecodedPart | null>>;

export type FilterResult =
  | { readonly kind: "match" | "mismatch" }
  /** The filter read a part that names a schema, but could not be decoded. */
  | { readonly kind: "undecodable"; readonly reason: string }
  /** The filter looked for a field in bytes that are not text, and did not match. */
  | { readonly kind: "binary"; readonly reason: string };

export function applyFilter(
  filter: RecordFilter,
  partition: number,
  record: LogRecord,
  decoded: DecodedParts,
): FilterResult {
  const texts = { key: jsonOf(decoded.key), value: jsonOf(decoded.value), isUnfinished: false };
  const watched = new WatchedRecord(new RecordTexts(partition, record, texts));
  const isMatch = filter(watched);
  const at = `partition ${partition}, offset ${record.offset}`;
  for (const part of watched.partsRead) {
    const read = decoded[part];
    if (read !== null && "fault" in read)
      return { kind: "undecodable", reason: `the ${part} at ${at} cannot be decoded: ${read.fault}` };
  }
  if (isMatch) return { kind: "match" };
  for (const part of watched.partsWithFields) {
    const bytes = part === "key" ? record.key : record.value;
    if (decoded[part] === null && bytes !== null && !isUtf8(bytes))
      return { kind: "binary", reason: `the ${part} at ${at} is binary and names no schema, so it has no fields` };
  }
  return { kind: "mismatch" };
}

/** Records what the filter reads. `key = ada and value.id = 7` never reads the value of another key. */
class WatchedRecord extends FilteredRecord {
  readonly partsRead = new Set<RecordPart>();
  readonly partsWithFields = new Set<RecordPart>();

  override contains(text: string): boolean {
    const isFound = super.contains(text);
    // Text that is found in the stored bytes is there, whatever else they hold.
    if (!isFound) this.partsRead.add("key").add("value");
    return isFound;
  }

  override at(...[field, path]: Parameters<FilteredRecord["at"]>): unknown {
    if (field === "key" || field === "value") {
      this.partsRead.add(field);
      if (path.length > 0) this.partsWithFields.add(field);
    }
    return super.at(field, path);
  }
}
