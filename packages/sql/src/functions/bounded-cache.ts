const ENTRIES_MAX = 200;

/** Remembers compiled patterns and time zones, which may differ from row to row but rarely do. */
export function boundedCache<Compiled>(compile: (text: string) => Compiled): (text: string) => Compiled {
  const cache = new Map<string, Compiled>();
  return (text) => {
    let compiled = cache.get(text);
    if (compiled === undefined) {
      compiled = compile(text);
      if (cache.size >= ENTRIES_MAX) cache.clear();
      cache.set(text, compiled);
    }
    return compiled;
  };
}
