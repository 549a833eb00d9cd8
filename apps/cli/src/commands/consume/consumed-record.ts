/** Parses the records of a read response. Values are taken as text or as bytes, never as parsed JSON. Pure. */
import { isUtf8 } from "node:buffer";
import type { FilterSource, ReadRecord } from "@vitrine/api";
import { skipValue } from "@vitrine/live-client";

/** Bytes only if they are not valid UTF-8. */
export type Content = string | Buffer;

export interface ConsumedRecord extends Omit<ReadRecord, "value" | "key_json"> {
  /** As stored, or JSON text if `schema` is set. null is a tombstone. */
  readonly value: Content | null;
  /** The decoded key as JSON text. */
  readonly key_json?: string;
}

type Reply<Given> = Omit<Given, "records"> & { readonly records: readonly ConsumedRecord[] };

/**
 * Parsing a value would round its numbers, and take most of the time. So each is cut out first, and replaced with its
 * index: `{"offset":7,"value":{"n":1.10}}` is parsed as `{"offset":7,"value":0}`. The pattern cannot match inside a
 * string, where quotes are escaped, nor inside a value, which is skipped.
 */
export function parseReply<Given extends { readonly records: readonly ReadRecord[] }>(text: string): Reply<Given> {
  const member = /,"(?:value|key_json)":\s*/g;
  const slices: string[] = [];
  let [rest, from] = ["", 0];
  while (member.test(text)) {
    rest += text.slice(from, member.lastIndex) + slices.length;
    from = skipValue(text, member.lastIndex);
    slices.push(text.slice(member.lastIndex, from));
    member.lastIndex = from;
  }
  const reply = JSON.parse(rest + text.slice(from)) as Given;
  for (const record of reply.records) {
    const restored: { value: unknown; key_json?: unknown } = record;
    restored.value = valueOf(record, slices[record.value as number]!);
    if (record.key_json !== undefined) restored.key_json = slices[record.key_json as number];
  }
  return reply as Reply<Given>;
}

function valueOf({ tombstone, encoding, text }: ReadRecord, json: string): Content | null {
  if (tombstone) return null;
  return encoding === "json" ? (text ?? json) : contentOf(JSON.parse(json) as string, encoding);
}

function contentOf(text: string, encoding: string | undefined): Content {
  if (encoding !== "base64") return text;
  const bytes = Buffer.from(text, "base64");
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

/** The decoded key if there is one, otherwise the stored one. */
export function keyOf({ key_json, key, key_b64 }: ConsumedRecord): Content | null {
  return key_json ?? (key_b64 === undefined ? (key ?? null) : contentOf(key_b64, "base64"));
}

export function headersOf({ headers }: ConsumedRecord): (readonly [string, Content | null])[] {
  return headers.map(([name, value, encoding]) => [name, value === null ? null : contentOf(value, encoding)]);
}

export function filterSource(record: ConsumedRecord): FilterSource {
  return {
    partition: record.partition,
    offset: record.offset,
    isDecoded: record.schema !== undefined || record.key_json !== undefined,
    key: () => keyOf(record)?.toString() ?? null,
    value: () => record.value?.toString() ?? null,
    headers: () => headersOf(record).map(([name, value]) => [name, value?.toString() ?? null]),
  };
}
