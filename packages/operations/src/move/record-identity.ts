/** Compares records by everything except their offset. */
import { createHash, type Hash } from "node:crypto";
import type { NewRecord } from "@vitrine/kafka-client";

export function isSameRecord(one: NewRecord, other: NewRecord): boolean {
  return (
    one.timestampMs === other.timestampMs &&
    isSameBytes(one.key, other.key) &&
    isSameBytes(one.value, other.value) &&
    one.headers.length === other.headers.length &&
    one.headers.every(({ key, value }, at) => {
      const theirs = other.headers[at]!;
      return key === theirs.key && isSameBytes(value, theirs.value);
    })
  );
}

function isSameBytes(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : Buffer.compare(one, other) === 0;
}

export function addToDigest(digest: Hash, { timestampMs, key, value, headers }: NewRecord): void {
  digest.update(`${timestampMs} ${key?.length ?? -1} ${value?.length ?? -1} ${headers.length} `);
  for (const bytes of [key, value]) if (bytes !== null) digest.update(bytes);
  for (const header of headers) {
    digest.update(`${header.key}\0${header.value?.length ?? -1} `);
    if (header.value !== null) digest.update(header.value);
  }
}

/** 96 bits of SHA-256, without spaces or commas. */
export function fingerprintOf(record: NewRecord): string {
  const digest = createHash("sha256");
  addToDigest(digest, record);
  return digest.digest().toString("base64url", 0, 12);
}
