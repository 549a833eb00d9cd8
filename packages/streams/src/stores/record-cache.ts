/** Combines the updates of a key until the next commit or eviction, as Java's record cache does (SS3 to SS6). */
import { type Header, NO_HEADERS } from "../api/record.ts";
import type { ByteTable, CacheBudget, Cursor, Row, StoreHost } from "../core/state.ts";
import { type BinaryString, fromBinaryString, toBinaryString } from "../serdes/binary-string.ts";
import { keyAfter } from "./key-ranges.ts";
import { SortedMap } from "./sorted-map.ts";

/** A store's rows. Below the cache, `put` also writes to the changelog. */
export type Rows = Pick<ByteTable, "get" | "put" | "scan">;

/**
 * Receives a change when it leaves the cache. Meanwhile the task's cursor has the source, timestamp and headers of the
 * key's last write. `oldValue` is null unless old values were requested.
 */
export type FlushListener<K, V> = (key: K, newValue: V | null, oldValue: V | null) => void;

/** Java's estimate, so that the same `statestoreCacheMaxBytes` combines about the same updates. */
const ENTRY_OVERHEAD_BYTES = 45;

class Entry {
  readonly key: BinaryString;
  value: BinaryString | null = null;
  sizeBytes = 0;
  /** Whether the key is known to have a row below. */
  isStored = false;
  /** The position of the last write in the flush order; zero while the entry is clean. */
  sequence = 0;
  topic: string | null = null;
  partition = 0;
  offset = 0;
  timestampMs = 0;
  headers = NO_HEADERS;
  /** A ring in the order of use. */
  older: Entry = this;
  newer: Entry = this;

  constructor(key: BinaryString) {
    this.key = key;
  }
}

const cachesByBudget = new WeakMap<CacheBudget, Set<RecordCache>>();

/** A header's value is a view of a fetch response, which the cache must not retain. */
function copyHeader({ key, value }: Header): Header {
  return { key, value: value && fromBinaryString(toBinaryString(value)) };
}

export class RecordCache implements Rows {
  readonly #below: Rows;
  readonly #cursor: Cursor;
  readonly #budget: CacheBudget;
  readonly #peers: Set<RecordCache>;
  readonly #isWindowed: boolean;
  readonly #entries = new Map<BinaryString, Entry>();
  /** Between the newest and the oldest entry. */
  readonly #ring = new Entry("");
  /** Built by the first scan, because most stores are never scanned. */
  #sorted: SortedMap<Entry> | null = null;
  /** May also have entries that were removed since, which are clean. */
  #dirty: Entry[] = [];
  #sequence = 0;
  #sizeBytes = 0;
  #isFlushing = false;
  #listener: FlushListener<BinaryString, BinaryString> | null = null;
  #sendsOldValues = false;

  constructor(below: Rows, host: StoreHost, isWindowed: boolean) {
    this.#below = below;
    this.#cursor = host.cursor;
    this.#budget = host.cacheBudget;
    this.#isWindowed = isWindowed;
    this.#peers = cachesByBudget.get(this.#budget) ?? new Set();
    cachesByBudget.set(this.#budget, this.#peers.add(this));
    this.#budget.cacheCount++;
  }

  setListener(listener: FlushListener<BinaryString, BinaryString>, sendsOldValues: boolean): void {
    this.#listener = listener;
    this.#sendsOldValues = sendsOldValues;
  }

  /** Whether the cache has a value for the key. It does not count as a use. */
  holds(key: BinaryString): boolean {
    return (this.#entries.get(key)?.value ?? null) !== null;
  }

  get(key: BinaryString): BinaryString | null {
    const entry = this.#entries.get(key);
    if (entry !== undefined) {
      if (entry.sequence !== 0 && this.#listener !== null) this.#cursor.hasReadAhead = true;
      // An eviction must not emit a window before those that were written earlier, which it could close downstream.
      if (!this.#isWindowed) this.#touch(entry);
      return entry.value;
    }
    const value = this.#below.get(key);
    if (value === null || this.#isWindowed || this.#isFlushing) return value;
    const added = this.#add(key);
    added.isStored = true;
    this.#setValue(added, value, 0);
    this.#evict();
    return value;
  }

  put(key: BinaryString, value: BinaryString | null): void {
    const entry = this.#entries.get(key) ?? this.#add(key);
    // Each record replaces a session. Scans would have to skip all those tombstones, which a flush discards anyway.
    if (value === null && this.#isWindowed && this.#listener !== null && this.#below.get(key) === null)
      return this.#remove(entry);
    const { source, timestampMs, headers } = this.#cursor;
    let contextBytes = 0;
    if (source === null) entry.topic = null;
    else {
      entry.topic = source.topic;
      entry.partition = source.partition;
      entry.offset = source.offset;
      contextBytes = source.topic.length;
    }
    entry.timestampMs = timestampMs;
    entry.headers = headers.length === 0 ? NO_HEADERS : headers.map(copyHeader);
    for (let at = 0; at < headers.length; at++)
      contextBytes += headers[at]!.key.length + (headers[at]!.value?.length ?? 0);
    if (entry.sequence === 0) this.#dirty.push(entry);
    entry.sequence = ++this.#sequence;
    this.#setValue(entry, value, contextBytes);
    if (this.#budget.usedBytes > this.#budget.maxBytes) this.#evict();
  }

  scan(from: BinaryString, to: BinaryString | null, limit: number, isReverse = false): Row[] {
    if (this.#entries.size === 0) return this.#below.scan(from, to, limit, isReverse);
    if (this.#sorted === null) {
      this.#sorted = new SortedMap();
      for (const entry of this.#entries.values()) this.#sorted.set(entry.key, entry);
    }
    const rows: Row[] = [];
    for (;;) {
      const stored = this.#below.scan(from, to, limit, isReverse);
      const cached = this.#sorted.scan(from, to, limit, isReverse);
      let storedAt = 0;
      let cachedAt = 0;
      let lastKey = from;
      // What follows a full page is unknown, so the merge stops at the end of either.
      while (storedAt < limit && cachedAt < limit) {
        const row = stored[storedAt];
        const entry = cached[cachedAt]?.[1];
        if (entry !== undefined && (row === undefined || (isReverse ? entry.key >= row[0] : entry.key <= row[0]))) {
          lastKey = entry.key;
          cachedAt++;
          if (lastKey === row?.[0]) storedAt++;
          if (entry.value !== null) rows.push([lastKey, entry.value]);
        } else if (row === undefined) return rows;
        else {
          lastKey = row[0];
          storedAt++;
          rows.push(row);
        }
        if (rows.length === limit) return rows;
      }
      if (isReverse) to = lastKey;
      else from = keyAfter(lastKey);
    }
  }

  /** Returns whether there were dirty entries. */
  flush(): boolean {
    if (this.#dirty.length === 0 || this.#isFlushing) return false;
    const dirty = this.#dirty.toSorted((a, b) => a.sequence - b.sequence);
    const cursor = this.#cursor;
    const { source, timestampMs, headers } = cursor;
    this.#dirty = [];
    this.#isFlushing = true;
    let at = 0;
    try {
      while (at < dirty.length) this.#flushEntry(dirty[at++]!);
    } finally {
      // If a handler skips the error, the remaining entries must still be written before the commit.
      while (at < dirty.length) this.#dirty.push(dirty[at++]!);
      this.#isFlushing = false;
      cursor.source = source;
      cursor.timestampMs = timestampMs;
      cursor.headers = headers;
    }
    return true;
  }

  /** Discards all entries, because the rows below have changed. */
  clear(): void {
    while (this.#entries.size > 0) this.#remove(this.#ring.newer);
  }

  close(): void {
    this.clear();
    if (this.#peers.delete(this)) this.#budget.cacheCount--;
  }

  #flushEntry(entry: Entry): void {
    if (entry.sequence === 0) return;
    const { key, value, topic } = entry;
    const cursor = this.#cursor;
    cursor.source = topic === null ? null : { topic, partition: entry.partition, offset: entry.offset };
    cursor.timestampMs = entry.timestampMs;
    cursor.headers = entry.headers;
    entry.sequence = 0;
    const { isStored } = entry;
    entry.isStored = true;
    if (value === null) this.#remove(entry);
    this.#write(key, value, isStored);
  }

  #write(key: BinaryString, value: BinaryString | null, isStored: boolean): void {
    if (this.#listener === null) return this.#below.put(key, value, isStored);
    const oldValue = value === null || this.#sendsOldValues ? this.#below.get(key) : null;
    if (value === null && oldValue === null) return;
    this.#below.put(key, value, isStored);
    this.#listener(key, value, this.#sendsOldValues ? oldValue : null);
  }

  /** Evicts least recently used entries to meet the budget that all caches of the instance share (SS5). */
  #evict(): void {
    const budget = this.#budget;
    if (this.#isFlushing) return;
    const shareBytes = budget.maxBytes / budget.cacheCount;
    if (budget.usedBytes > budget.maxBytes && this.#sizeBytes <= shareBytes)
      for (const peer of this.#peers)
        while (budget.usedBytes > budget.maxBytes && peer.#sizeBytes > shareBytes && peer.#ring.newer.sequence === 0)
          peer.#remove(peer.#ring.newer);
    while (budget.usedBytes > budget.maxBytes && this.#entries.size > 0) {
      const oldest = this.#ring.newer;
      if (oldest.sequence === 0) this.#remove(oldest);
      else {
        oldest.sequence = -1;
        this.flush();
      }
    }
  }

  #add(key: BinaryString): Entry {
    const entry = new Entry(key);
    this.#entries.set(key, entry);
    this.#sorted?.set(key, entry);
    return entry;
  }

  #setValue(entry: Entry, value: BinaryString | null, contextBytes: number): void {
    entry.value = value;
    this.#resize(entry, ENTRY_OVERHEAD_BYTES + entry.key.length + (value?.length ?? 0) + contextBytes);
    this.#touch(entry);
  }

  #resize(entry: Entry, sizeBytes: number): void {
    this.#sizeBytes += sizeBytes - entry.sizeBytes;
    this.#budget.usedBytes += sizeBytes - entry.sizeBytes;
    entry.sizeBytes = sizeBytes;
  }

  #touch(entry: Entry): void {
    const ring = this.#ring;
    if (ring.older === entry) return;
    entry.older.newer = entry.newer;
    entry.newer.older = entry.older;
    entry.older = ring.older;
    entry.newer = ring;
    ring.older.newer = entry;
    ring.older = entry;
  }

  #remove(entry: Entry): void {
    entry.older.newer = entry.newer;
    entry.newer.older = entry.older;
    entry.older = entry.newer = entry;
    entry.value = null;
    entry.sequence = 0;
    this.#resize(entry, 0);
    this.#entries.delete(entry.key);
    this.#sorted?.delete(entry.key);
    // Removed entries use no budget, so they must not accumulate until the next flush.
    if (this.#dirty.length > 2 * this.#entries.size + 1024)
      this.#dirty = this.#dirty.filter((other) => other.sequence !== 0);
  }
}
