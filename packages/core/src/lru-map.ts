/**
 * A bounded map that evicts the least recently used entry, and iterates from that one. Each write counts as a use, so
 * do not write while iterating. The `getOrInsert` methods count too, but `get` does not, which keeps it as cheap as
 * that of a `Map`.
 */
export class LruMap<Key, Value> extends Map<Key, Value> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: Key, value: Value): this {
    if (!this.delete(key) && this.size >= this.#sizeMax) this.delete(this.keys().next().value!);
    return super.set(key, value);
  }

  /** Like `set`, but returns the value. */
  put(key: Key, value: Value): Value {
    this.set(key, value);
    return value;
  }

  // The inherited `getOrInsert` methods do not call `set`, so the map would grow without a bound.
  // @ts-ignore: in the type check of the pages, `Map` has no such method.
  override getOrInsert(key: Key, value: Value): Value {
    return this.put(key, this.get(key) ?? value);
  }

  // @ts-ignore: as above.
  override getOrInsertComputed(key: Key, make: (key: Key) => Value): Value {
    return this.put(key, this.get(key) ?? make(key));
  }
}
