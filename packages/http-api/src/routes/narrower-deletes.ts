/** What the caller of a route that deletes a topic or its records may have meant instead (HS16). */
import { type Alternative, narrowerRoute, requestText } from "@vitrine/http-server";

/** More keys would make the hint unreadable. */
const KEYS_SHOWN_MAX = 50;
const KEY_CHARS_MAX = 1_000;
const KEY_FIELDS = /^(keys?(\[\])?|records)$/;
/** The other fields of a record that was meant for a write. */
const RECORD_FIELDS = /^(tombstone|value|partition)$/;
const PURPOSE =
  "to delete single keys, write a tombstone for each. It removes the key from /latest, and compaction later removes " +
  "its records";

const tombstones: Alternative = (fields, { params }, root) => {
  const selectors = fields.filter(([name]) => !RECORD_FIELDS.test(name));
  if (selectors.length === 0 || !selectors.every(([name]) => KEY_FIELDS.test(name))) return null;
  const { topic, partition: inPath } = params as { topic: string; partition?: string };
  const partition = (fields.find(([name]) => name === "partition")?.[1] ?? inPath) as string | number | undefined;
  if (partition !== undefined && !/^\d{1,10}$/.test(String(partition))) return null;
  const path = `${root}/topics/${encodeURIComponent(topic)}`;
  const target = partition === undefined ? `${path}/records` : `${path}/partitions/${partition}/records`;
  const keys = selectors.flatMap(([, value]) => value).map(keyOf);
  if (keys.length === 0 || keys.length > KEYS_SHOWN_MAX || keys.includes(null))
    return `${PURPOSE}: POST [{"key":KEY,"tombstone":true},...] to ${target}`;
  const records = keys.map((key) => ({ key, tombstone: true }));
  return `${PURPOSE}. ${requestText("POST", target, records.length === 1 ? records[0] : records)}`;
};

/** A key, or a record with one. Null if it cannot be printed exactly. */
function keyOf(item: unknown): string | null {
  const key = typeof item === "object" && item !== null && "key" in item ? item.key : item;
  if (Number.isSafeInteger(key)) return String(key);
  return typeof key === "string" && key !== "" && key.length <= KEY_CHARS_MAX ? key : null;
}

const BELOW_OFFSET = "/topics/:topic/partitions/:partition/records?before=latest";

/** Offsets belong to a partition, and this body names none. */
const offsetWithoutPartition: Alternative = (fields, { params }, root) => {
  if (!fields.every(([name]) => name === "offset" || name === "before")) return null;
  const path = `${root}/topics/${encodeURIComponent((params as { topic: string }).topic)}/partitions/PARTITION/records`;
  return `to delete all records below an offset, also name its partition: DELETE ${path}?before=OFFSET`;
};

export const NARROWER_DELETES: readonly Alternative[] = [
  tombstones,
  narrowerRoute("to delete all records of one partition, or all below an offset, name it", "DELETE", BELOW_OFFSET),
  offsetWithoutPartition,
];
