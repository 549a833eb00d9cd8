/**
 * A map that stores a single entry in its fields. An empty `Map` takes about 200 bytes, which adds up where each of
 * thousands of objects has several. Unlike with a `Map`, an iteration may miss entries that are added during it.
 */
export class SmallMap<Key extends string | number | null, Value> implements ReadonlyMap<Key, Value> {
  /** Undefined if the map is empty, or has moved to `#map`. */
  #key: Key | undefined;
  #value: Value | undefined;
  #map: Map<Key, Value> | null = null;

  constructor(entries?: Iterable<readonly [Key, Value]>) {
    if (entries) for (const [key, value] of entries) this.set(key, value);
  }

  get size(): number {
    return this.#map?.size ?? (this.#key === undefined ? 0 : 1);
  }

  has(key: Key): boolean {
    return this.#map?.has(key) ?? key === this.#key;
  }

  get(key: Key): Value | undefined {
    return key === this.#key ? this.#value : this.#map?.get(key);
  }

  set(key: Key, value: Value): this {
    if (this.#map === null && (this.#key === undefined || this.#key === key)) {
      this.#key = key;
      this.#value = value;
      return this;
    }
    this.#map ??= new Map(this);
    this.#key = this.#value = undefined;
    this.#map.set(key, value);
    return this;
  }

  delete(key: Key): boolean {
    const existed = this.#map?.delete(key) ?? key === this.#key;
    if (existed && !this.#map?.size) this.clear();
    return existed;
  }

  clear(): void {
    this.#map?.clear();
    this.#map = null;
    this.#key = this.#value = undefined;
  }

  keys(): MapIterator<Key> {
    return this.#map?.keys() ?? (this.#key === undefined ? [] : [this.#key]).values();
  }

  values(): MapIterator<Value> {
    return this.#map?.values() ?? (this.#key === undefined ? [] : [this.#value as Value]).values();
  }

  entries(): MapIterator<[Key, Value]> {
    return this.#map?.entries() ?? (this.#key === undefined ? [] : [[this.#key, this.#value] as [Key, Value]]).values();
  }

  [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries();
  }

  forEach(visit: (value: Value, key: Key, map: this) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }
}
