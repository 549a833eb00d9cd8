/** The stores of the Processor API. */
import type { StoreOptions } from "../api/options.ts";
import type { Serde } from "../api/serde.ts";
import type {
  KeyValueStore,
  SessionStore,
  StoreBuilder,
  TimestampedKeyValueStore,
  TimestampedWindowStore,
  VersionedKeyValueStore,
  WindowStore,
} from "../api/stores.ts";
import { serdes } from "../serdes/serdes.ts";
import {
  defineKeyValueStore,
  defineSessionStore,
  defineTimestampedKeyValueStore,
  defineTimestampedWindowStore,
  defineVersionedStore,
  defineWindowStore,
} from "./definitions.ts";

/** `caching` defaults to false. */
export interface KeyValueStoreOptions<K, V> extends StoreOptions {
  /** Default: `serdes.string()`. */
  readonly key?: Serde<K>;
  /** Default: `serdes.json()`. */
  readonly value?: Serde<V>;
}

export interface VersionedStoreOptions<K, V> extends Omit<KeyValueStoreOptions<K, V>, "caching"> {
  /** How far before the store's latest timestamp versions can be read and written. */
  readonly historyRetentionMs: number;
}

export interface SessionStoreOptions<K, V> extends KeyValueStoreOptions<K, V> {
  /** A session expires when the store has one that ends this much later; a window, one that starts this much later. */
  readonly retentionMs: number;
}

export interface WindowStoreOptions<K, V> extends SessionStoreOptions<K, V> {
  readonly windowSizeMs: number;
  /** Each `put` adds a value instead of replacing one. It disables caching and deleting. */
  readonly retainDuplicates?: boolean;
}

function withSerdes<K, V, Options>(options: KeyValueStoreOptions<K, V> & Options) {
  const { key = serdes.string() as Serde<unknown> as Serde<K>, value = serdes.json<V>() } = options;
  return { ...options, key, value };
}

export const Stores = {
  keyValueStore: <K = string, V = unknown>(
    name: string,
    options: KeyValueStoreOptions<K, V> = {},
  ): StoreBuilder<KeyValueStore<K, V>> => defineKeyValueStore<K, V>(name, withSerdes(options)),

  timestampedKeyValueStore: <K = string, V = unknown>(
    name: string,
    options: KeyValueStoreOptions<K, V> = {},
  ): StoreBuilder<TimestampedKeyValueStore<K, V>> => defineTimestampedKeyValueStore<K, V>(name, withSerdes(options)),

  versionedKeyValueStore: <K = string, V = unknown>(
    name: string,
    options: VersionedStoreOptions<K, V>,
  ): StoreBuilder<VersionedKeyValueStore<K, V>> => defineVersionedStore<K, V>(name, withSerdes(options)),

  windowStore: <K = string, V = unknown>(
    name: string,
    options: WindowStoreOptions<K, V>,
  ): StoreBuilder<WindowStore<K, V>> => defineWindowStore<K, V>(name, withSerdes(options)),

  timestampedWindowStore: <K = string, V = unknown>(
    name: string,
    options: WindowStoreOptions<K, V>,
  ): StoreBuilder<TimestampedWindowStore<K, V>> => defineTimestampedWindowStore<K, V>(name, withSerdes(options)),

  sessionStore: <K = string, V = unknown>(
    name: string,
    options: SessionStoreOptions<K, V>,
  ): StoreBuilder<SessionStore<K, V>> => defineSessionStore<K, V>(name, withSerdes(options)),
};
