/**
 * Applies a filter as a search does, and notices where that cannot be done. A search then simply finds nothing, but an
 * assertion would conclude that the record is absent.
 */
import { isUtf8 } from "node:buffer";
import { FilteredRecord, type RecordFilter } from "@vitrine/api";
import { RecordTexts } from "@vitrine/operations";
import type { LogRecord } from "@vitrine/kafka-client";
import { jsonOf } from "../../schemas/decoded-records.ts";
import type { RecordPart } from "../../schemas/schema-values.ts";
import type { DecodedPart } from "../serdes/decode-part.ts";

/** Null for a part that has neither a schema nor a serde. */
export type DecodedParts = Readonly<Record<RecordPart, DecodedPart | null>>;

export interface FilterResult {
  readonly isMatch: boolean;
  /** Why the filter could not be evaluated: it depends on a part that names a schema, but cannot be decoded. */
  readonly undecodable?: string;
  /** Set if it looked for a field: true in a readable part, or else why that part cannot have any. */
  readonly fields?: true | string;
  /** Whether the record has each field that the filter read, by its path. */
  readonly paths?: ReadonlyMap<string, boolean>;
}

/** Protobuf without a schema id is often valid UTF-8, but it has control characters, which text and JSON lack. */
const isControl = (byte: number) => byte < 0x09 || (byte > 0x0d && byte < 0x20);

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
  // The stored bytes can decide a match such as `value exists`, but not one such as `not value.id = 7`.
  for (const part of isMatch ? watched.partsWithFields : watched.partsRead) {
    const read = decoded[part];
    if (read !== null && "fault" in read)
      return { isMatch: false, undecodable: `the ${part} at ${at} cannot be decoded: ${read.fault}` };
  }
  const searched = [...watched.partsWithFields].filter((part) => bytesOf(record, part) !== null);
  const binary = searched.find((part) => decoded[part] === null && isBinary(bytesOf(record, part)!));
  if (binary) return { isMatch, fields: `the ${binary} at ${at} is binary and names no schema, so it has no fields` };
  return searched.length === 0 ? { isMatch, paths: watched.paths } : { isMatch, fields: true, paths: watched.paths };
}

const bytesOf = ({ key, value }: LogRecord, part: RecordPart) => (part === "key" ? key : value);
const isBinary = (bytes: Uint8Array) => !isUtf8(bytes) || bytes.some(isControl);

/** Records what the filter reads. `key = ada and value.id = 7` never reads the value of another key. */
class WatchedRecord extends FilteredRecord {
  readonly partsRead = new Set<RecordPart>();
  readonly partsWithFields = new Set<RecordPart>();
  readonly paths = new Map<string, boolean>();

  override contains(text: string): boolean {
    this.partsRead.add("key").add("value");
    return super.contains(text);
  }

  override at(...[field, path]: Parameters<FilteredRecord["at"]>): unknown {
    const found = super.at(field, path);
    if (field === "headers") this.paths.set(`headers.${path[0]}`, super.at(field, path.slice(0, 1)) !== undefined);
    if (field !== "key" && field !== "value") return found;
    this.partsRead.add(field);
    if (path.length > 0) {
      this.partsWithFields.add(field);
      this.paths.set([field, ...path].join("."), found !== undefined);
    }
    return found;
  }
}
