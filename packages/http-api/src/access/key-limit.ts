/** The checks for a page token that is limited to record keys, or that has a subject (HA18 to HA22, HA24, HA25). */
import { hash } from "node:crypto";
import { httpProblem, type Problem, SENDER_HEADER, throwProblem } from "@vitrine/api";
import { schemaIdHeader } from "@vitrine/core";
import type { Identity, KeyLimit, RecordLimit } from "@vitrine/http-server";
import type { NewRecord } from "@vitrine/kafka-client";

const SHOWN_KEY_BYTES_MAX = 100;

/** HA24: the keys of all grants for this operation and topic. Undefined if every key is allowed. */
export function keyLimitOf(
  { recordLimit }: { readonly recordLimit?: RecordLimit | undefined },
  operation: "READ" | "WRITE",
  topic: string,
): KeyLimit | undefined {
  if (recordLimit === undefined) return undefined;
  const isTopic = (name: string) => (name.endsWith("*") ? topic.startsWith(name.slice(0, -1)) : topic === name);
  const limits = recordLimit.grants
    .filter(({ operations, topics }) => operations.includes(operation) && topics.some(isTopic))
    .map(({ keyLimit }) => keyLimit);
  if (!limits.every((limit) => limit !== undefined)) return undefined;
  return limits.length === 1 ? limits[0] : unionOf(limits);
}

export function unionOf(limits: readonly KeyLimit[]): KeyLimit {
  return { keys: limits.flatMap(({ keys }) => keys), prefixes: limits.flatMap(({ prefixes }) => prefixes) };
}

/** Lets a client compare the keys of two tokens, in a space that does not depend on the keys' length. */
export function keyIdsOf({ keys, prefixes }: KeyLimit): string[] {
  return [...keys, ...prefixes.map((prefix) => [prefix])].map(shortIdOf);
}

export function shortIdOf(value: unknown): string {
  return hash("sha256", JSON.stringify(value), "base64url").slice(0, 12);
}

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

/**
 * Returns a function that checks a record and adds its sender (HA20, HA25), or throws a ProblemError. Pass it the
 * record as it will be stored, after any schema encoding. Null if the caller has no page token.
 */
export function pageWriteCheck(
  identity: Pick<Identity, "method" | "recordLimit">,
  topic: string,
): ((record: NewRecord) => NewRecord) | null {
  if (identity.method !== "page-token") return null;
  const limit = keyLimitOf(identity, "WRITE", topic);
  const subject = identity.recordLimit?.subject;
  const sender = subject === undefined ? null : { key: SENDER_HEADER, value: Buffer.from(subject) };
  return (record) => {
    // Kafka's header names are case-sensitive, but not every consumer's are.
    if (record.headers.some(({ key }) => key.toLowerCase() === SENDER_HEADER)) throwProblem(RESERVED_HEADER);
    const denial = keyWriteDenial(limit, record);
    if (denial !== null) throwProblem(denial);
    return sender === null ? record : { ...record, headers: [...record.headers, sender] };
  };
}

const RESERVED_HEADER = httpProblem("reserved-header", `a page cannot set the header ${SENDER_HEADER}`, {
  hint: "the server adds it if the page token has a subject",
});

function keyWriteDenial(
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
  return httpProblem("key-not-allowed", `this page token cannot ${action}`, {
    hint: `it is limited to ${allowed.join(", ")}`,
  });
}

/** Identifies a page's visitor by its subject, or else by its keys, so a renewed token has the same id (HA22). */
export function visitorIdOf({ subject, grants }: RecordLimit): string {
  const { keys, prefixes } = unionOf(grants.flatMap(({ keyLimit }) => keyLimit ?? []));
  return hash("sha256", JSON.stringify(subject ?? [keys, prefixes]), "base64url");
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
