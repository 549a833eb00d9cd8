import type { BinaryString } from "../serdes/binary-string.ts";

const MAX_CHUNK_SIZE = 512;

/** The index of the first key that is not less than `key`. */
function lowerBound(keys: readonly BinaryString[], key: BinaryString): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A B-tree of two levels: sorted chunks, and the bounds between them. A write moves at most one chunk's entries. */
export class SortedMap<V> {
  readonly #chunks: { readonly keys: BinaryString[]; readonly values: V[] }[] = [{ keys: [], values: [] }];
  /** The inclusive upper bound of every chunk but the last. */
  readonly #bounds: BinaryString[] = [];
  size = 0;

  get(key: BinaryString): V | undefined {
    const { keys, values } = this.#chunks[lowerBound(this.#bounds, key)]!;
    const at = lowerBound(keys, key);
    return keys[at] === key ? values[at] : undefined;
  }

  set(key: BinaryString, value: V): void {
    const index = lowerBound(this.#bounds, key);
    const { keys, values } = this.#chunks[index]!;
    const at = lowerBound(keys, key);
    if (keys[at] === key) {
      values[at] = value;
      return;
    }
    keys.splice(at, 0, key);
    values.splice(at, 0, value);
    this.size++;
    if (keys.length < MAX_CHUNK_SIZE) return;
    const half = MAX_CHUNK_SIZE / 2;
    this.#chunks.splice(index + 1, 0, { keys: keys.splice(half), values: values.splice(half) });
    this.#bounds.splice(index, 0, keys[half - 1]!);
  }

  delete(key: BinaryString): void {
    const index = lowerBound(this.#bounds, key);
    const { keys, values } = this.#chunks[index]!;
    const at = lowerBound(keys, key);
    if (keys[at] !== key) return;
    keys.splice(at, 1);
    values.splice(at, 1);
    this.size--;
    if (keys.length > 0 || this.#chunks.length === 1) return;
    this.#chunks.splice(index, 1);
    this.#bounds.splice(Math.min(index, this.#bounds.length - 1), 1);
  }

  /** As `ByteTable.scan`. */
  scan(from: BinaryString, to: BinaryString | null, limit: number, isReverse = false): [BinaryString, V][] {
    const found: [BinaryString, V][] = [];
    const first = lowerBound(this.#bounds, from);
    const last = to === null ? this.#bounds.length : lowerBound(this.#bounds, to);
    for (let step = 0; step <= last - first && found.length < limit; step++) {
      const index = isReverse ? last - step : first + step;
      const { keys, values } = this.#chunks[index]!;
      const start = index === first ? lowerBound(keys, from) : 0;
      const end = index === last && to !== null ? lowerBound(keys, to) : keys.length;
      for (let count = 0; count < end - start && found.length < limit; count++) {
        const at = isReverse ? end - 1 - count : start + count;
        found.push([keys[at]!, values[at]!]);
      }
    }
    return found;
  }
}
