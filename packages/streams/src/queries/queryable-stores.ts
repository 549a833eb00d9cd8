/** The typed objects that `KafkaStreams.store` returns. Each uses an empty instance of its store for the codecs. */
import type { Queryable } from "../api/queries.ts";
import type { Windowed } from "../api/record.ts";
import type {
  ReadOnlyKeyValueStore,
  ReadOnlySessionStore,
  ReadOnlyWindowStore,
  VersionedKeyValueStore,
} from "../api/stores.ts";
import type { Row } from "../core/state.ts";
import { type BinaryString, int64At } from "../serdes/binary-string.ts";
import { keyAfter, prefixEnd } from "../stores/key-ranges.ts";
import type { TypedKeyValueStore } from "../stores/key-value-store.ts";
import type { SegmentedStore } from "../stores/segmented-store.ts";
import type { TypedVersionedStore } from "../stores/versioned-store.ts";
import type { ScanQuery } from "./partition-query.ts";
import type { StoreReader } from "./store-reader.ts";

const MAX_MS = Number.MAX_SAFE_INTEGER;

/** Deserializes a value, and removes its timestamp if the caller wants a plain store. */
type Decode<V> = (bytes: BinaryString) => V;

/** JSON has no infinity. */
function finite(timeMs: number): number {
  if (typeof timeMs === "number" && !Number.isNaN(timeMs)) return Math.max(-1, Math.min(timeMs, MAX_MS));
  throw new RangeError(`a query's time must be a number of milliseconds; got ${timeMs}`);
}

export function queryableKeyValueStore<K, V>(
  { keys }: TypedKeyValueStore<K, unknown>,
  reader: StoreReader<K>,
  decode: Decode<V>,
): Queryable<ReadOnlyKeyValueStore<K, V>> {
  const scan = (from: BinaryString, to: BinaryString | null, isReverse = false) =>
    reader.scan(null, { type: "range", from, to, isReverse }, (row): [K, V] => [keys.decode(row[0]), decode(row[1])]);
  const range = (from: K | null, to: K | null, isReverse: boolean) =>
    scan(from === null ? "" : keys.encode(from), to === null ? null : keyAfter(keys.encode(to)), isReverse);
  return {
    get: (async (key: K) => {
      const row = await reader.lookUp(key, { type: "get", key: keys.encode(key) });
      return row && decode(row[1]);
    }) as Queryable<ReadOnlyKeyValueStore<K, V>>["get"],
    range: (from, to) => range(from, to, false),
    reverseRange: (from, to) => range(from, to, true),
    all: () => range(null, null, false),
    reverseAll: () => range(null, null, true),
    prefixScan: (prefix) => scan(keys.encode(prefix), prefixEnd(keys.encode(prefix))),
    approximateNumEntries: () => reader.count(),
  };
}

export function queryableVersionedStore<K, V>(
  { keys, values }: TypedVersionedStore<K, V>,
  reader: StoreReader<K>,
): Queryable<Pick<VersionedKeyValueStore<K, V>, "get">> {
  return {
    async get(key, asOfMs = MAX_MS) {
      const row = await reader.lookUp(key, { type: "version", key: keys.encode(key), asOfMs: finite(asOfMs) });
      if (row === null) return null;
      const validToMs = int64At(row[0], 8);
      return {
        value: values.decode(row[1]),
        timestampMs: int64At(row[0], 0),
        validToMs: validToMs < 0 ? null : validToMs,
      };
    },
  };
}

function selections<K, V>(store: SegmentedStore<K, unknown>, decode: Decode<V>) {
  const between = (from: K | null, to: K | null, fromMs: number, toMs: number) =>
    ({
      type: "select",
      fromKey: store.encodeBound(from),
      toKey: store.encodeBound(to),
      fromMs: finite(fromMs),
      toMs: finite(toMs),
    }) satisfies ScanQuery;
  return {
    between,
    ofKey: (key: K, fromMs: number, toMs: number) => {
      const bytes = store.keys.encode(key);
      return { ...between(null, null, fromMs, toMs), fromKey: bytes, toKey: bytes };
    },
    entryOf: (row: Row): [Windowed<K>, V] => [store.windowedOf(row[0]), decode(row[1])],
  };
}

export function queryableWindowStore<K, V>(
  store: SegmentedStore<K, unknown>,
  reader: StoreReader<K>,
  decode: Decode<V>,
): Queryable<ReadOnlyWindowStore<K, V>> {
  const { between, ofKey, entryOf } = selections(store, decode);
  const timed = (row: Row): [number, V] => [store.segments.timeOf(row[0]), decode(row[1])];
  return {
    get: (async (key: K, startMs: number) => {
      const row = await reader.lookUp(key, { ...ofKey(key, startMs, startMs), isReverse: true });
      return row && decode(row[1]);
    }) as Queryable<ReadOnlyWindowStore<K, V>>["get"],
    fetch: (key, fromMs, toMs) => reader.scan(key, ofKey(key, fromMs, toMs), timed),
    backwardFetch: (key, fromMs, toMs) => reader.scan(key, { ...ofKey(key, fromMs, toMs), isReverse: true }, timed),
    fetchRange: (from, to, fromMs, toMs) => reader.scan(null, between(from, to, fromMs, toMs), entryOf),
    fetchAll: (fromMs, toMs) => reader.scan(null, between(null, null, fromMs, toMs), entryOf),
    all: () => reader.scan(null, between(null, null, 0, MAX_MS), entryOf),
  };
}

export function queryableSessionStore<K, V>(
  store: SegmentedStore<K, unknown>,
  reader: StoreReader<K>,
  decode: Decode<V>,
): Queryable<ReadOnlySessionStore<K, V>> {
  const { between, ofKey, entryOf } = selections(store, decode);
  return {
    fetchSession: (async (key: K, startMs: number, endMs: number) => {
      for await (const row of reader.scan(key, ofKey(key, endMs, endMs), (found) => found))
        if (store.windowOf(row[0]).startMs === startMs) return decode(row[1]);
      return null;
    }) as Queryable<ReadOnlySessionStore<K, V>>["fetchSession"],
    fetch: (key) => reader.scan(key, ofKey(key, 0, MAX_MS), entryOf),
    fetchRange: (from, to) => reader.scan(null, between(from, to, 0, MAX_MS), entryOf),
    findSessions: (key, earliestEndMs, latestStartMs) =>
      reader.scan(key, { ...ofKey(key, earliestEndMs, MAX_MS), latestStartMs: finite(latestStartMs) }, entryOf),
  };
}
