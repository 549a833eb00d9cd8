/**
 * State stores as processors see them. Keys are ordered by their serialized bytes, and ranges include both bounds. A
 * store may be changed while it is iterated, and an iterator need not be closed.
 */
import type { Windowed } from "./record.ts";

export type Entries<K, V> = IterableIterator<[key: K, value: V]>;

export interface ValueAndTimestamp<V> {
  readonly value: V;
  readonly timestampMs: number;
}

export interface ReadOnlyKeyValueStore<K, V> {
  get(key: K): V | null;
  /** A null bound is open. */
  range(from: K | null, to: K | null): Entries<K, V>;
  reverseRange(from: K | null, to: K | null): Entries<K, V>;
  all(): Entries<K, V>;
  reverseAll(): Entries<K, V>;
  /** The keys whose bytes start with those of `prefix`. */
  prefixScan(prefix: K): Entries<K, V>;
  approximateNumEntries(): number;
}

export interface KeyValueStore<K, V> extends ReadOnlyKeyValueStore<K, V> {
  /** Null deletes the key. */
  put(key: K, value: V | null): void;
  /** Both return the previous value. */
  putIfAbsent(key: K, value: V): V | null;
  delete(key: K): V | null;
}

export type TimestampedKeyValueStore<K, V> = KeyValueStore<K, ValueAndTimestamp<V>>;

export interface VersionedRecord<V> extends ValueAndTimestamp<V> {
  /** When the next version begins; null for the latest. */
  readonly validToMs: number | null;
}

export interface VersionedKeyValueStore<K, V> {
  get(key: K, asOfMs?: number): VersionedRecord<V> | null;
  /** Returns when the next version begins, "latest" if there is none, or "expired" if the write was too old. */
  put(key: K, value: V | null, timestampMs: number): number | "latest" | "expired";
  delete(key: K, timestampMs: number): VersionedRecord<V> | null;
}

/** Time ranges select windows by their start. */
export interface ReadOnlyWindowStore<K, V> {
  get(key: K, startMs: number): V | null;
  /** Entries of start time and value, oldest first. */
  fetch(key: K, fromMs: number, toMs: number): Entries<number, V>;
  backwardFetch(key: K, fromMs: number, toMs: number): Entries<number, V>;
  fetchRange(from: K | null, to: K | null, fromMs: number, toMs: number): Entries<Windowed<K>, V>;
  fetchAll(fromMs: number, toMs: number): Entries<Windowed<K>, V>;
  all(): Entries<Windowed<K>, V>;
}

export interface WindowStore<K, V> extends ReadOnlyWindowStore<K, V> {
  put(key: K, value: V | null, startMs: number): void;
}

export type TimestampedWindowStore<K, V> = WindowStore<K, ValueAndTimestamp<V>>;

export interface ReadOnlySessionStore<K, V> {
  fetchSession(key: K, startMs: number, endMs: number): V | null;
  fetch(key: K): Entries<Windowed<K>, V>;
  fetchRange(from: K | null, to: K | null): Entries<Windowed<K>, V>;
  findSessions(key: K, earliestEndMs: number, latestStartMs: number): Entries<Windowed<K>, V>;
}

export interface SessionStore<K, V> extends ReadOnlySessionStore<K, V> {
  put(session: Windowed<K>, value: V | null): void;
  remove(session: Windowed<K>): void;
}

/** Describes a store of type `S`; each task creates its own instance. The functions of `Stores` return these. */
export interface StoreBuilder<S = unknown> {
  readonly name: string;
  /** Never set. It carries the store's type to `getStateStore`. */
  readonly storeType?: S;
}
