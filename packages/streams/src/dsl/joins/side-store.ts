/** One side's window store. Scans dominate a join's cost, so most that would find at most one record are avoided. */
import type { Row } from "../../core/state.ts";
import type { BinaryString } from "../../serdes/binary-string.ts";
import type { TypedWindowStore } from "../../stores/window-store.ts";

export type SideRows = TypedWindowStore<unknown, unknown>;

/** 256 KB per store. With more keys than this in a window, the filter only becomes less effective. */
const SLOT_BITS = 14;
/** The size limit of each of the two generations of recent records. */
const RECENT_BYTES_MAX = 384 << 10;
const RECENT_OVERHEAD_BYTES = 100;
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
  /** The same, without the slot's newest record. */
  readonly #secondNewestMs: Float64Array;
  /** The newest record of recently written slots. */
  #recent = new Map<number, Row>();
  #lessRecent = new Map<number, Row>();
  #recentBytes = 0;

  private constructor(rows: SideRows) {
    this.#rows = rows;
    this.#newestMs = new Float64Array(1 << SLOT_BITS).fill(rows.segments.newestMs);
    this.#secondNewestMs = this.#newestMs.slice();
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
    const encoded = this.#rows.values.encode(value);
    if (encoded === null) return;
    this.#rows.putBytes(bytes, encoded, timestampMs);
    const slot = slotOf(bytes);
    const newestMs = this.#newestMs[slot]!;
    this.#secondNewestMs[slot] = Math.max(this.#secondNewestMs[slot]!, Math.min(newestMs, timestampMs));
    if (timestampMs <= newestMs) return;
    this.#newestMs[slot] = timestampMs;
    this.#recent.set(slot, [bytes, encoded]);
    if ((this.#recentBytes += RECENT_OVERHEAD_BYTES + bytes.length + encoded.length) <= RECENT_BYTES_MAX) return;
    this.#lessRecent = this.#recent;
    this.#recent = new Map();
    this.#recentBytes = 0;
  }

  fetch(key: unknown, fromMs: number, toMs: number): Iterable<[timestampMs: number, value: unknown]> {
    const bytes = this.#rows.keys.encode(key);
    const slot = slotOf(bytes);
    const newestMs = this.#newestMs[slot]!;
    if (newestMs < fromMs) return NOTHING;
    const isAlone = this.#secondNewestMs[slot]! < fromMs;
    const only = isAlone ? (this.#recent.get(slot) ?? this.#lessRecent.get(slot)) : undefined;
    if (only === undefined) return this.#rows.fetchEncoded(bytes, fromMs, toMs);
    if (only[0] !== bytes || newestMs > toMs || this.isExpired(newestMs)) return NOTHING;
    return [[newestMs, this.#rows.values.decode(only[1])]];
  }
}
