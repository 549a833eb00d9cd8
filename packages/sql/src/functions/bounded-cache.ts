import { LruMap } from "@vitrine/core";

const ENTRIES_MAX = 200;

/** Remembers compiled patterns and time zones, which may differ from row to row but rarely do. */
export function boundedCache<Compiled>(compile: (text: string) => Compiled): (text: string) => Compiled {
  const cache = new LruMap<string, Compiled>(ENTRIES_MAX);
  return (text) => cache.get(text) ?? cache.put(text, compile(text));
}
