/** The coordinators that served an engine's last requests, so that a request needs no FindCoordinator of its own. */
import { LruMap, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";

const ENTRIES_MAX = 1_000;

/** One cache per engine, and so per caller, because lookups need authorization. */
const caches = new WeakMap<Engine, Map<string, NodeId>>();

/** Null if there is no entry, or if its broker is down: a request to a frozen broker would only time out. */
export function cachedCoordinator(engine: Engine, key: string): NodeId | null {
  const node = caches.get(engine)?.get(key);
  return node !== undefined && engine.brokers().some(({ id, fenced }) => id === node && !fenced) ? node : null;
}

/** Null removes the entry. */
export function cacheCoordinator(engine: Engine, key: string, node: NodeId | null): void {
  const cache = caches.getOrInsertComputed(engine, () => new LruMap<string, NodeId>(ENTRIES_MAX));
  if (node === null) cache.delete(key);
  else cache.set(key, node);
}
