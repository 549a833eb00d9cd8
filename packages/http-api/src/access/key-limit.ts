/** The checks for a page token that is limited to record keys (HA18 to HA22). */
import { hash } from "node:crypto";
import { httpProblem, type Problem } from "@vitrine/api";
import { schemaIdHeader } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import type { NewRecord } from "@vitrine/kafka-client";

export type KeyLimit = NonNullable<Identity["keyLimit"]>;

const SHOWN_KEY_BYTES_MAX = 100;

/** HA19: compares the stored bytes, never a decoded key. Without a limit, every key is allowed. */
export function allowsKey(limit: KeyLimit | undefined, key: Uint8Array | null): boolean {
  if (limit === undefined) return true;
  if (key === null) return false;
  const { keys, prefixes } = bytesOf(limit);
  return (
    keys.some((one) => one.length === key.length && startsWith(key, one)) ||
    prefixes.some((prefix) => startsWith(key, prefix))
  );
}

/** HA20: null if the record may be written. Pass the record as it will be stored, after any schema encoding. */
export function keyWriteDenial(
  limit: KeyLimit | undefined,
  { key, headers }: Pick<NewRecord, "key" | "headers">,
): Problem | null {
  if (limit === undefined) return null;
  if (key === null) return keyProblem(limit, "write a record without a key");
  if (!allowsKey(limit, key)) return keyProblem(limit, `write the key ${quoted(key)}`);
  // The header would make consumers decode the same bytes as another key.
  return schemaIdHeader(headers, "key") === null ? null : keyProblem(limit, "write a key that has a schema");
}

/** HA19: a filter that excludes all of the token's keys is a mistake, which an empty result would hide. */
export function keyFilterDenial(
  limit: KeyLimit | undefined,
  { key, key_prefix: prefix }: { readonly key?: string; readonly key_prefix?: string } = {},
): Problem | null {
  if (limit === undefined) return null;
  if (key !== undefined && !allowsKey(limit, Buffer.from(key)))
    return keyProblem(limit, `read the key ${quoted(Buffer.from(key))}`);
  if (prefix === undefined || allowsKey(limit, Buffer.from(prefix))) return null;
  if ([...limit.keys, ...limit.prefixes].some((one) => one.startsWith(prefix))) return null;
  return keyProblem(limit, `read keys that start with ${quoted(Buffer.from(prefix))}`);
}

export function keyProblem({ keys, prefixes }: KeyLimit, action: string): Problem {
  const allowed = [
    ...keys.map((key) => `the key ${JSON.stringify(key)}`),
    ...prefixes.map((prefix) => `keys that start with ${JSON.stringify(prefix)}`),
  ];
  return httpProblem({
    status: 403,
    slug: "key-not-allowed",
    title: "Key not allowed",
    detail: `this page token cannot ${action}`,
    hint: `it is limited to ${allowed.join(", ")}`,
  });
}

/** Identifies a page's visitor by its key limit, so a renewed token has the same id (HA22). */
export function visitorIdOf({ keys, prefixes }: KeyLimit): string {
  return hash("sha256", JSON.stringify([keys, prefixes]), "base64url");
}

const encoded = new WeakMap<KeyLimit, Record<keyof KeyLimit, readonly Uint8Array[]>>();

function bytesOf(limit: KeyLimit) {
  let bytes = encoded.get(limit);
  if (bytes === undefined) {
    // A copy, because a pooled Buffer would retain its whole pool for as long as the connection is open.
    const encode = (text: string) => new Uint8Array(Buffer.from(text));
    encoded.set(limit, (bytes = { keys: limit.keys.map(encode), prefixes: limit.prefixes.map(encode) }));
  }
  return bytes;
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  // From the end, where the keys of different visitors usually differ.
  for (let at = prefix.length - 1; at >= 0; at--) if (key[at] !== prefix[at]) return false;
  return true;
}

function quoted(key: Uint8Array): string {
  return JSON.stringify(Buffer.from(key.subarray(0, SHOWN_KEY_BYTES_MAX)).toString());
}
