/** A key-value store that also has each key's earlier versions, for the history retention (SS11, SS12). */
import type { VersionedKeyValueStore, VersionedRecord } from "../api/stores.ts";
import type { ByteTable, StoreHost, TaskStore } from "../core/state.ts";
import { type BinaryString, type Codec, int64At, int64String } from "../serdes/binary-string.ts";
import { delimited, keyAfter } from "./key-ranges.ts";
import { checkedTime, type KeyCodec } from "./store-codecs.ts";

/** A write adds at most one expiry entry, so purging outpaces writing. */
const PURGE_INTERVAL_WRITES = 32;
const PURGE_ENTRIES = 4 * PURGE_INTERVAL_WRITES;

/** A version is its timestamp and then, unless it is a tombstone, a marker byte and the value. */
const TOMBSTONE_BYTES = 8;

export class TypedVersionedStore<K, V> implements VersionedKeyValueStore<K, V>, TaskStore<TypedVersionedStore<K, V>> {
  readonly api = this;
  readonly keys: KeyCodec<K>;
  readonly values: Codec<V>;
  readonly historyRetentionMs: number;
  readonly #host: StoreHost;
  /** The latest version of each key. */
  readonly #latest: ByteTable;
  /** The other versions, by key and timestamp. */
  readonly #history: ByteTable;
  /** A timestamp and a key: once the timestamp has expired, the key's earlier versions can be deleted. */
  readonly #expiry: ByteTable;
  readonly #clock: ByteTable;
  #observedMs: number;
  #newestMs = -1;
  #writeCount = 0;

  constructor(host: StoreHost, keys: KeyCodec<K>, values: Codec<V>, historyRetentionMs: number) {
    this.keys = keys;
    this.values = values;
    this.historyRetentionMs = historyRetentionMs;
    this.#host = host;
    this.#latest = host.table();
    this.#history = host.table("history");
    this.#expiry = host.table("expiry");
    this.#clock = host.table("clock");
    this.#observedMs = int64At(this.#clock.get("time") ?? int64String(-1), 0);
  }

  get(key: K, asOfMs?: number): VersionedRecord<V> | null {
    return this.getEncoded(this.keys.encode(key), asOfMs);
  }

  put(key: K, value: V | null, timestampMs: number): number | "latest" | "expired" {
    return this.putEncoded(this.keys.encode(key), value, timestampMs);
  }

  delete(key: K, timestampMs: number): VersionedRecord<V> | null {
    const bytes = this.keys.encode(key);
    const previous = this.getEncoded(bytes, timestampMs);
    return this.putEncoded(bytes, null, timestampMs) === "expired" ? null : previous;
  }

  getEncoded(key: BinaryString, asOfMs?: number): VersionedRecord<V> | null {
    const found = this.find(key, asOfMs);
    return (
      found && { value: this.values.decode(found.value), timestampMs: found.timestampMs, validToMs: found.validToMs }
    );
  }

  putEncoded(key: BinaryString, value: V | null, timestampMs: number): number | "latest" | "expired" {
    const bytes = this.values.encode(value);
    const result = this.#write(key, bytes, checkedTime("the timestamp of a version", timestampMs));
    // Java also logs an expired write, but compaction would then keep it instead of the key's latest value.
    if (result !== "expired") this.#host.log(key, bytes, timestampMs);
    return result;
  }

  /** `getEncoded` without deserializing the value. */
  find(key: BinaryString, asOfMs = Infinity): VersionedRecord<BinaryString> | null {
    const latest = this.#latest.get(key);
    if (latest === null) return null;
    if (int64At(latest, 0) <= asOfMs) return recordOf(latest, null);
    if (!(asOfMs >= Math.max(0, this.#observedMs - this.historyRetentionMs))) return null;
    const prefix = delimited(key);
    const timeMs = Math.floor(asOfMs);
    const [row] = this.#history.scan(prefix, prefix + int64String(timeMs + 1), 1, true);
    return row === undefined ? null : recordOf(row[1], this.#nextVersionMs(prefix, timeMs, latest));
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    this.#write(key, value, timestampMs);
  }

  expire(): void {
    this.#observe(this.#host.clock!.settledTimeOf(this.#newestMs));
  }

  flush(): boolean {
    return false;
  }

  close(): void {}

  #observe(timeMs: number): void {
    if (timeMs > this.#observedMs) this.#clock.put("time", int64String((this.#observedMs = timeMs)));
  }

  #nextVersionMs(prefix: BinaryString, afterMs: number, latest: BinaryString): number {
    const [next] = this.#history.scan(prefix + int64String(afterMs + 1), prefix + latest.slice(0, 8), 1);
    return int64At(next?.[1] ?? latest, 0);
  }

  #write(key: BinaryString, value: BinaryString | null, timestampMs: number): number | "latest" | "expired" {
    if (timestampMs < this.#observedMs - this.historyRetentionMs) return "expired";
    const time = int64String(timestampMs);
    this.#newestMs = Math.max(this.#newestMs, timestampMs);
    this.#observe(this.#host.clock?.expiryTimeOf(timestampMs) ?? timestampMs);
    if (this.#writeCount++ % PURGE_INTERVAL_WRITES === 0) this.#purge();
    const version = value === null ? time : `${time}\x01${value}`;
    const latest = this.#latest.get(key);
    if (latest !== null && timestampMs < int64At(latest, 0)) {
      const prefix = delimited(key);
      const validToMs = this.#nextVersionMs(prefix, timestampMs, latest);
      this.#history.put(prefix + time, version);
      this.#expiry.put(int64String(validToMs) + key, "");
      return validToMs;
    }
    const isSuperseding = latest !== null && timestampMs > int64At(latest, 0);
    if (isSuperseding) this.#history.put(delimited(key) + latest.slice(0, 8), latest);
    if (isSuperseding || value === null) this.#expiry.put(time + key, "");
    this.#latest.put(key, version);
    return "latest";
  }

  #purge(): void {
    const expiredMs = Math.max(0, this.#observedMs - this.historyRetentionMs);
    const entries = this.#expiry.scan("", int64String(expiredMs), PURGE_ENTRIES);
    for (const [entry] of entries) {
      const time = entry.slice(0, 8);
      const key = entry.slice(8);
      this.#history.deleteRange(delimited(key), delimited(key) + time);
      if (this.#latest.get(key) === time) this.#latest.put(key, null);
    }
    if (entries.length > 0) this.#expiry.deleteRange("", keyAfter(entries.at(-1)![0]));
  }
}

function recordOf(version: BinaryString, validToMs: number | null): VersionedRecord<BinaryString> | null {
  if (version.length === TOMBSTONE_BYTES) return null;
  return { value: version.slice(TOMBSTONE_BYTES + 1), timestampMs: int64At(version, 0), validToMs };
}
