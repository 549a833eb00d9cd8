import { partitionColumns } from "@vitrine/api";
import type { ClusterView } from "@vitrine/api";

interface HeldEnd {
  /** The leader epoch in which `end` was reported. */
  epoch: number;
  end: number;
  /** The maximum of all earlier epochs. */
  before: number;
}

/**
 * The highest high watermark of each partition per leader epoch, which is the data that the next leader must have. It
 * is recorded on every update, because a new leader's report replaces the row. Bounded by the view's partitions.
 */
export class ReadableEnds {
  readonly #ends = new Map<string, HeldEnd>();
  #seenVersion = -1;

  /** Records the rows that changed since the last call. */
  note(view: Pick<ClusterView, "rows" | "version">): void {
    if (view.version < this.#seenVersion) this.#seenVersion = -1;
    for (const [key, { row, version }] of view.rows) {
      if (version <= this.#seenVersion) continue;
      const epoch = partitionColumns.get(row, "positions_epoch");
      const end = partitionColumns.get(row, "hw");
      const held = this.#ends.get(key);
      if (epoch < 0) continue;
      if (held === undefined || epoch < held.epoch) this.#ends.set(key, { epoch, end, before: -1 });
      else if (epoch === held.epoch) held.end = Math.max(held.end, end);
      else {
        held.before = Math.max(held.before, held.end);
        held.epoch = epoch;
        held.end = end;
      }
    }
    if (this.#ends.size > view.rows.size)
      for (const key of this.#ends.keys()) if (!view.rows.has(key)) this.#ends.delete(key);
    this.#seenVersion = view.version;
  }

  /** The high watermark before a leader epoch began; null if none was observed. */
  before(key: string, epoch: number): number | null {
    const held = this.#ends.get(key);
    if (held === undefined) return null;
    const end = held.epoch < epoch ? Math.max(held.end, held.before) : held.before;
    return end < 0 ? null : end;
  }
}
