/**
 * Store definitions for built-in operators. `operator.getStateStore(definition)` returns the typed store, which has
 * more than its public interface:
 *
 * - `setFlushListener(listener, sendsOldValues)` returns false if the store has no cache. Versioned stores have none.
 * - `keys.encode(key)` with `getEncoded`, `putEncoded`, `fetchEncoded` or `findEncoded` serializes a key only once.
 * - `fetchByTime(fromMs, toMs)` scans a window or session store that was defined with `isTimeOrdered`.
 *
 * A buffer with its own format implements `StoreDefinition` on `StoreHost`, with `RowIterator` and `changelogConfigs`.
 */
import { TopologyError } from "../api/errors.ts";
import type { StoreOptions } from "../api/options.ts";
import type { Serde } from "../api/serde.ts";
import type { ValueAndTimestamp } from "../api/stores.ts";
import { checkedDuration } from "../api/windows.ts";
import type { StoreDefinition, StoreHost, StoreKind } from "../core/state.ts";
import { checkedName } from "../core/topology-graph.ts";
import { TypedKeyValueStore } from "./key-value-store.ts";
import { TypedSessionStore } from "./session-store.ts";
import { type KeyCodec, keyCodecOf, plainValues, timestampedValues, type ValueCodec } from "./store-codecs.ts";
import { TypedVersionedStore } from "./versioned-store.ts";
import { TypedWindowStore, type WindowLayout } from "./window-store.ts";

/** Changelogs keep records this much longer than their stores, in case clocks differ or processing lags. */
const CHANGELOG_MARGIN_MS = 24 * 60 * 60 * 1000;

export interface StoreSpec<K, V> {
  readonly key: Serde<K>;
  readonly value: Serde<V>;
  /** Default: true. */
  readonly logging?: StoreOptions["logging"];
  /** Default: false. */
  readonly caching?: boolean | undefined;
  /** Default: true. */
  readonly isQueryable?: boolean;
}

export interface SessionSpec<K, V> extends StoreSpec<K, V> {
  readonly retentionMs: number;
  readonly isTimeOrdered?: boolean;
}

export interface WindowSpec<K, V> extends SessionSpec<K, V> {
  readonly windowSizeMs: number;
  readonly endOf?: WindowLayout["endOf"];
  /** Disables the cache. */
  readonly retainDuplicates?: boolean | undefined;
}

export interface VersionedSpec<K, V> extends StoreSpec<K, V> {
  readonly historyRetentionMs: number;
}

/** The configs of a changelog topic: Java's defaults, the store's, then the user's. Null without logging. */
export function changelogConfigs(
  logging: StoreOptions["logging"],
  storeConfigs: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> | null {
  if (logging === false) return null;
  const userConfigs = logging === true ? {} : logging;
  return { "cleanup.policy": "compact", "message.timestamp.type": "CreateTime", ...storeConfigs, ...userConfigs };
}

function expiringConfigs(retentionMs: number): Record<string, string> {
  return { "cleanup.policy": "compact,delete", "retention.ms": String(retentionMs + CHANGELOG_MARGIN_MS) };
}

type ValueFormat<V, Stored> = (serde: Serde<V>, host: StoreHost) => ValueCodec<Stored>;

function define<K, V, S>(
  name: string,
  kind: StoreKind,
  spec: StoreSpec<K, V>,
  storeConfigs: Record<string, string>,
  create: (host: StoreHost, keys: KeyCodec<K>) => ReturnType<StoreDefinition<S>["create"]>,
): StoreDefinition<S> {
  return {
    name: checkedName("the store name", name),
    kind,
    isQueryable: spec.isQueryable ?? true,
    changelogConfigs: changelogConfigs(spec.logging, storeConfigs),
    create: (host) => create(host, keyCodecOf(name, spec.key, host.topic)),
  };
}

function keyValue<K, V, Stored>(name: string, spec: StoreSpec<K, V>, format: ValueFormat<V, Stored>) {
  return define<K, V, TypedKeyValueStore<K, Stored>>(name, "key-value", spec, {}, (host, keys) => {
    return new TypedKeyValueStore(host, keys, format(spec.value, host), spec.caching ?? false);
  });
}

function window<K, V, Stored>(name: string, spec: WindowSpec<K, V>, format: ValueFormat<V, Stored>) {
  const { isTimeOrdered = false, retainDuplicates = false, endOf } = spec;
  const windowSizeMs = checkedDuration(`the window size of store ${name}`, spec.windowSizeMs);
  const retentionMs = checkedDuration(`the retention of store ${name}`, spec.retentionMs);
  if (retentionMs < windowSizeMs)
    throw new TopologyError(
      `the retention of store ${name} (${retentionMs} ms) must be at least its window size (${windowSizeMs} ms)`,
    );
  const layout: WindowLayout = { kind: "window", retentionMs, isTimeOrdered, windowSizeMs, endOf, retainDuplicates };
  const definition = define<K, V, TypedWindowStore<K, Stored>>(
    name,
    "window",
    spec,
    expiringConfigs(retentionMs),
    (host, keys) => {
      return new TypedWindowStore(host, keys, format(spec.value, host), spec.caching ?? false, layout);
    },
  );
  // With duplicates, as in a join, the rows are records and not aggregates.
  return retainDuplicates ? definition : { ...definition, windowSizeMs };
}

export function defineKeyValueStore<K, V>(
  name: string,
  spec: StoreSpec<K, V>,
): StoreDefinition<TypedKeyValueStore<K, V>> {
  return keyValue<K, V, V>(name, spec, plainValues);
}

export function defineTimestampedKeyValueStore<K, V>(
  name: string,
  spec: StoreSpec<K, V>,
): StoreDefinition<TypedKeyValueStore<K, ValueAndTimestamp<V>>> {
  return keyValue<K, V, ValueAndTimestamp<V>>(name, spec, timestampedValues);
}

export function defineWindowStore<K, V>(name: string, spec: WindowSpec<K, V>): StoreDefinition<TypedWindowStore<K, V>> {
  return window<K, V, V>(name, spec, plainValues);
}

export function defineTimestampedWindowStore<K, V>(
  name: string,
  spec: WindowSpec<K, V>,
): StoreDefinition<TypedWindowStore<K, ValueAndTimestamp<V>>> {
  return window<K, V, ValueAndTimestamp<V>>(name, spec, timestampedValues);
}

export function defineSessionStore<K, V>(
  name: string,
  spec: SessionSpec<K, V>,
): StoreDefinition<TypedSessionStore<K, V>> {
  const retentionMs = checkedDuration(`the retention of store ${name}`, spec.retentionMs);
  const layout = { kind: "session", retentionMs, isTimeOrdered: spec.isTimeOrdered ?? false } as const;
  return define<K, V, TypedSessionStore<K, V>>(name, "session", spec, expiringConfigs(retentionMs), (host, keys) => {
    return new TypedSessionStore(host, keys, plainValues(spec.value, host), spec.caching ?? false, layout);
  });
}

export function defineVersionedStore<K, V>(
  name: string,
  spec: VersionedSpec<K, V>,
): StoreDefinition<TypedVersionedStore<K, V>> {
  const retentionMs = checkedDuration(`the history retention of store ${name}`, spec.historyRetentionMs);
  const configs = { "min.compaction.lag.ms": String(retentionMs + CHANGELOG_MARGIN_MS) };
  return define<K, V, TypedVersionedStore<K, V>>(name, "versioned", spec, configs, (host, keys) => {
    return new TypedVersionedStore(host, keys, plainValues(spec.value, host), retentionMs);
  });
}
