import { isUtf8 } from "node:buffer";
import { type WireFormat, wireRecord as wholeRecord } from "../records/record-json.ts";
import type { DecodedRecord } from "../../schemas/decoded-records.ts";

/**
 * Formats a record for a `records` frame. A value longer than `previewBytes` is truncated and sent as text or base64,
 * with its full length in `size`.
 */
export function wireRecord(
  record: DecodedRecord,
  previewBytes: number,
  options: WireFormat = { format: "auto" },
): string {
  const { value } = record;
  if (value === null || value.length <= previewBytes) return wholeRecord(record, options);
  const head = value.subarray(0, characterBoundary(value, previewBytes));
  const text = wholeRecord(
    { ...record, value: head },
    { ...options, format: isUtf8(head) && options.format !== "base64" ? "text" : "base64" },
  );
  return `${text.slice(0, -1)},"size":${value.length}}`;
}

/** Moves back to a UTF-8 character boundary, so that truncated text is not mistaken for binary data. */
function characterBoundary(value: Uint8Array, end: number): number {
  let at = end;
  while (at > 0 && end - at < 4 && (value[at]! & 0xc0) === 0x80) at--;
  return at;
}
