/** The last record of each key (LV1). Its long loops are generators, so that the caller can pause them. */
import { isRecentTombstone } from "@vitrine/api";
import type { LogRecord } from "@vitrine/kafka-client";
import { detached, type FoundRecord, heldBytesOf } from "@vitrine/operations";
import { readRecord, withVersion } from "../records/record-json.ts";
import { keyTextOf } from "../shared-tail/state/shared-record.ts";
import type { Positions } from "../reader/reader-state.ts";

export interface LatestRecord {
  /** One character per stored byte. */
  readonly key: string;
  readonly json: string;
  /** With `keepsStored`. */
  readonly stored: FoundRecord | null;
}

export interface LatestForm {
  readonly topic: { readonly topicId: string };
  /** For callers that decode with schemas. Each does so itself, with the schemas that it may read. */
  readonly keepsStored?: boolean;
}

export interface Entry extends LatestRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
}

/** Describes its record, because reading one that was added long ago misses the processor's cache several times. */
interface Added {
  record: LogRecord<string>;
  sizeBytes: number;
  isDeleted: boolean;
}

/** A tombstone's `json`. It is kept because it may hide a record of another partition. */
const DELETED = "";
/** The approximate heap size of an entry, without its strings. */
const ENTRY_BYTES = 200;
const HIDDEN_TOMBSTONES_MAX = 1_000;

export class LatestTable {
  /** Of the encoded records. */
  sizeBytes = 0;
  /** Of the added records that no later one has replaced. */
  addedBytes = 0;
  /** Since when a tombstone has hidden another partition's value, which returns if the tombstone is purged. */
  hidingSinceMs: number | null = null;
  /** By key, with one entry for each partition that has it. */
  readonly #entries = new Map<string, readonly Entry[]>();
  /** By partition and key. Most are replaced before they are encoded, which costs several times as much as adding. */
  readonly #added = new Map<number, Map<string, Added>>();
  /** The added keys that were deleted and then written again. They move to the end, as in a Map (LV7). */
  readonly #recreated = new Set<string>();
  readonly #form: LatestForm;

  constructor(form: LatestForm) {
    this.#form = form;
  }

  /** Takes each partition's records in offset order. They are binary strings, which do not retain a fetch response. */
  add(partition: number, records: readonly LogRecord<string>[]): void {
    const added = this.#added.getOrInsertComputed(partition, () => new Map());
    for (const record of records) {
      const { key } = record;
      if (key === null) continue;
      let slot = added.get(key);
      if (slot === undefined) added.set(key, (slot = { record, sizeBytes: 0, isDeleted: false }));
      else if (slot.isDeleted) {
        added.delete(key);
        added.set(key, slot);
        this.#recreated.add(key);
      }
      const sizeBytes = heldBytesOf(record);
      this.addedBytes += sizeBytes - slot.sizeBytes;
      slot.record = record.headers.length === 0 ? record : withCopiedHeaders(record);
      slot.sizeBytes = sizeBytes;
      slot.isDeleted = record.value === null;
    }
  }

  /** Releases the added records. If the caller stops early, a later call continues. */
  *encode(): Generator<void, void> {
    for (const [partition, added] of this.#added)
      for (const [key, { record, sizeBytes }] of added) {
        const entries = this.#entries.get(key) ?? [];
        if (this.#recreated.delete(key) || entries.every((entry) => entry.json === DELETED)) this.#set(key, []);
        const others = entries.filter((entry) => entry.partition !== partition);
        this.#set(key, others.concat(entryOf(this.#form, { record: withBytes(record), partition }, key)));
        added.delete(key);
        this.addedBytes -= sizeBytes;
        yield;
      }
  }

  /** Later changes of the table do not affect the result. It adds the records of LV9 to `hidden`. */
  *snapshot(logStarts: Positions, hidden: Entry[] = []): Generator<void, Entry[]> {
    const isRetained = ({ partition, offset }: Entry) => offset >= (logStarts.get(partition)?.offset ?? 0);
    const records: Entry[] = [];
    for (const [key, all] of this.#entries) {
      const entries = all.every(isRetained) ? all : this.#set(key, all.filter(isRetained));
      const value = currentValue(entries, hidden);
      if (value !== null) records.push(value);
      else if (entries.some(({ json }) => json !== DELETED)) this.hidingSinceMs ??= performance.now();
      yield;
    }
    return records;
  }

  #set(key: string, entries: readonly Entry[]): readonly Entry[] {
    this.sizeBytes += sizeOf(entries) - sizeOf(this.#entries.get(key) ?? []);
    if (entries.length === 0) this.#entries.delete(key);
    else this.#entries.set(key, entries);
    return entries;
  }
}

/** Header values are views of the fetch response. */
function withCopiedHeaders(record: LogRecord<string>): LogRecord<string> {
  return {
    ...record,
    headers: record.headers.map(({ key, value }) => ({ key, value: value && new Uint8Array(value) })),
  };
}

function withBytes({ offset, timestampMs, key, value, headers, leaderEpoch }: LogRecord<string>): LogRecord {
  const bytesOf = (part: string | null) => (part === null ? null : Buffer.from(part, "latin1"));
  return { offset, timestampMs, key: bytesOf(key), value: bytesOf(value), headers, leaderEpoch };
}

/** Of one key's last records in each partition, the value that counts (LV1). It adds those of LV9 to `hidden`. */
export function currentValue(entries: readonly Entry[], hidden: Entry[]): Entry | null {
  const newest = entries.length === 0 ? null : entries.reduce(newerOf);
  for (const entry of entries)
    if (entry.json === DELETED ? entries.length > 1 || isRecentTombstone(entry, Date.now()) : entry !== newest)
      hidden.push(entry);
  return newest?.json === DELETED ? null : newest;
}

export function entryOf(form: LatestForm, found: FoundRecord, key = keyTextOf(found.record)!): Entry {
  const { partition } = found;
  const record = withVersion(found.record, form.topic.topicId, partition);
  const json = record.value === null ? DELETED : readRecord(record, partition, "auto");
  const stored = form.keepsStored === true ? { partition, record: detached(record) } : null;
  return { key, json, stored, partition, offset: record.offset, timestampMs: record.timestampMs };
}

/** Of a caller's hidden entries, those to send, and a key that has a hidden value (LV9). */
export function reportHidden(entries: readonly Entry[]): { hidden: LatestRecord[]; splitKey: string | undefined } {
  const values = entries.filter(({ json }) => json !== DELETED);
  const splitKeys = new Set(values.map(({ key }) => key));
  const tombstones = entries
    .filter(({ json }) => json === DELETED)
    .sort((a, b) => b.timestampMs - a.timestampMs)
    .filter(({ key }, at) => at < HIDDEN_TOMBSTONES_MAX || splitKeys.has(key))
    .map((entry) => {
      const { offset, timestampMs, partition } = entry;
      const record = {
        offset,
        timestampMs,
        key: Buffer.from(entry.key, "latin1"),
        value: null,
        headers: [],
        leaderEpoch: -1,
      };
      return { ...entry, json: readRecord(record, partition, "auto") };
    });
  return { hidden: [...values, ...tombstones], splitKey: values[0] && Buffer.from(values[0].key, "latin1").toString() };
}

function newerOf(a: Entry, b: Entry): Entry {
  return (a.timestampMs - b.timestampMs || b.partition - a.partition) > 0 ? a : b;
}

function sizeOf(entries: readonly Entry[]): number {
  const bytesOf = ({ key, json, stored }: Entry) =>
    key.length + json.length + (stored ? heldBytesOf(stored.record) : 0);
  return entries.reduce((sum, entry) => sum + ENTRY_BYTES + bytesOf(entry), 0);
}
