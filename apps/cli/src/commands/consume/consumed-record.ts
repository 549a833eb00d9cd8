/** Parses the records of a read response. Values are taken as bytes or as JSON text, never as parsed JSON. Pure. */
import type { FilterSource, ReadRecord } from "@vitrine/api";
import { itemSlices, memberSlices, storedJson } from "@vitrine/live-client";

export interface ConsumedRecord extends Omit<ReadRecord, "value" | "text" | "key_json"> {
  /** The stored bytes, or JSON text if `schema` is set. null is a tombstone. */
  readonly value: Buffer | null;
  /** The decoded key as JSON text. */
  readonly keyJson: string | null;
}

/** `text` is a response with `value_format=schema` if `isDecoded`, otherwise with `value_format=base64`. */
export function parseReply<Reply extends { readonly records: readonly ReadRecord[] }>(
  text: string,
  isDecoded: boolean,
): { readonly reply: Reply; readonly records: ConsumedRecord[] } {
  const reply = JSON.parse(text) as Reply;
  const sources = isDecoded ? itemSlices(memberSlices(text, 0).get("records")!, 0) : [];
  const records = reply.records.map((record, at) => {
    const source = isDecoded ? memberSlices(sources[at]!, 0) : null;
    return { ...record, value: valueOf(record, source), keyJson: source?.get("key_json") ?? null };
  });
  return { reply, records };
}

function valueOf(
  { tombstone, encoding, value }: ReadRecord,
  source: ReadonlyMap<string, string> | null,
): Buffer | null {
  if (tombstone) return null;
  if (encoding === "json") return Buffer.from(storedJson(source!, "value"));
  return Buffer.from(value as string, encoding === "base64" ? "base64" : "utf8");
}

/** The decoded key if there is one, otherwise the stored bytes. */
export function keyOf({ keyJson, key, key_b64 }: ConsumedRecord): Buffer | null {
  if (keyJson !== null) return Buffer.from(keyJson);
  if (key_b64 !== undefined) return Buffer.from(key_b64, "base64");
  return typeof key === "string" ? Buffer.from(key) : null;
}

export function headersOf({ headers }: ConsumedRecord): (readonly [string, Buffer | null])[] {
  return headers.map(([name, value, encoding]) => [
    name,
    value === null ? null : Buffer.from(value, encoding ?? "utf8"),
  ]);
}

export function filterSource(record: ConsumedRecord): FilterSource {
  return {
    partition: record.partition,
    offset: record.offset,
    isDecoded: record.schema !== undefined || record.keyJson !== null,
    key: () => keyOf(record)?.toString() ?? null,
    value: () => record.value?.toString() ?? null,
    headers: () => headersOf(record).map(([name, value]) => [name, value?.toString() ?? null]),
  };
}
