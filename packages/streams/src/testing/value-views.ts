/** Timestamped stores, which the DSL uses, seen as plain ones. A value that is written gets the timestamp 0. */
import type {
  Entries,
  KeyValueStore,
  TimestampedKeyValueStore,
  TimestampedWindowStore,
  ValueAndTimestamp,
  WindowStore,
} from "../api/stores.ts";

const stamped = <V>(value: V): ValueAndTimestamp<V> => ({ value, timestampMs: 0 });
const valueOf = <V>(entry: ValueAndTimestamp<V> | null) => entry && entry.value;

function* values<K, V>(entries: Entries<K, ValueAndTimestamp<V>>): Entries<K, V> {
  for (const [key, { value }] of entries) yield [key, value];
}

export function keyValueView<K, V>(store: TimestampedKeyValueStore<K, V>): KeyValueStore<K, V> {
  return {
    get: (key) => valueOf(store.get(key)),
    put: (key, value) => store.put(key, value === null ? null : stamped(value)),
    putIfAbsent: (key, value) => valueOf(store.putIfAbsent(key, stamped(value))),
    delete: (key) => valueOf(store.delete(key)),
    range: (from, to) => values(store.range(from, to)),
    reverseRange: (from, to) => values(store.reverseRange(from, to)),
    all: () => values(store.all()),
    reverseAll: () => values(store.reverseAll()),
    prefixScan: (prefix) => values(store.prefixScan(prefix)),
    approximateNumEntries: () => store.approximateNumEntries(),
  };
}

export function windowView<K, V>(store: TimestampedWindowStore<K, V>): WindowStore<K, V> {
  return {
    get: (key, startMs) => valueOf(store.get(key, startMs)),
    put: (key, value, startMs) => store.put(key, value === null ? null : stamped(value), startMs),
    fetch: (...query) => values(store.fetch(...query)),
    backwardFetch: (...query) => values(store.backwardFetch(...query)),
    fetchRange: (...query) => values(store.fetchRange(...query)),
    fetchAll: (...query) => values(store.fetchAll(...query)),
    all: () => values(store.all()),
  };
}
