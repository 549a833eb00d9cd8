/** One side's window store. Scans dominate a join's cost, so a filter avoids most that would find nothing. */
import type { BinaryString } from "../../serdes/binary-string.ts";
import type { TypedWindowStore } from "../../stores/window-store.ts";

export type SideRows = TypedWindowStore<unknown, unknown>;

/** 128 KB per store. With more keys than this in a window, the filter only becomes less effective. */
const SLOT_BITS = 14;
const NOTHING: readonly [timestampMs: number, value: unknown][] = [];
const sideStores = new WeakMap<SideRows, SideStore>();

/** FNV-1a, with a final multiplication that spreads the last bytes over the high bits. */
function slotOf(key: BinaryString): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return Math.imul(hash, 0x9e3779b1) >>> (32 - SLOT_BITS);
}

export class SideStore {
  readonly #rows: SideRows;
  /** No key of a slot has a newer record. Restored records can be in any slot. */
  readonly #newestMs: Float64Array;

  private constructor(rows: SideRows) {
    this.#rows = rows;
    this.#newestMs = new Float64Array(1 << SLOT_BITS).fill(rows.segments.newestMs);
  }

  /** The same instance for the processors that write and read a store. Call it in `init`, after the restore. */
  static of(rows: SideRows): SideStore {
    if (!sideStores.has(rows)) sideStores.set(rows, new SideStore(rows));
    return sideStores.get(rows)!;
  }

  isExpired(timestampMs: number): boolean {
    return timestampMs < this.#rows.segments.visibleFromMs;
  }

  put(key: unknown, value: unknown, timestampMs: number): void {
    const bytes = this.#rows.keys.encode(key);
    const slot = slotOf(bytes);
    if (timestampMs > this.#newestMs[slot]!) this.#newestMs[slot] = timestampMs;
    this.#rows.putEncoded(bytes, value, timestampMs);
  }

  fetch(key: unknown, fromMs: number, toMs: number): Iterable<[timestampMs: number, value: unknown]> {
    const bytes = this.#rows.keys.encode(key);
    return this.#newestMs[slotOf(bytes)]! < fromMs ? NOTHING : this.#rows.fetchEncoded(bytes, fromMs, toMs);
  }
}
