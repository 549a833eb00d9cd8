import { partitionColumns } from "@vitrine/api";
import type { ClusterView } from "@vitrine/api";

interface EpochWatermark {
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
export class HighWatermarkTracker {
  readonly #ends = new Map<string, EpochWatermark>();
  #seenVersion = -1;

  /** Records the rows that changed since the last call. */
  update(view: Pick<ClusterView, "rows" | "version">): void {
    if (view.version < this.#seenVersion) this.#seenVersion = -1;
    for (const [key, { row, version }] of view.rows) {
      if (version <= this.#seenVersion) continue;
      const epoch = partitionColumns.get(row, "positions_epoch");
      const end = partitionColumns.get(row, "hw");
      const cached = this.#ends.get(key);
      if (epoch < 0) continue;
      if (cached === undefined || epoch < cached.epoch) this.#ends.set(key, { epoch, end, before: -1 });
      else if (epoch === cached.epoch) cached.end = Math.max(cached.end, end);
      else {
        cached.before = Math.max(cached.before, cached.end);
        cached.epoch = epoch;
        cached.end = end;
      }
    }
    if (this.#ends.size > view.rows.size)
      for (const key of this.#ends.keys()) if (!view.rows.has(key)) this.#ends.delete(key);
    this.#seenVersion = view.version;
  }

  /** The high watermark before a leader epoch began; null if none was observed. */
  before(key: string, epoch: number): number | null {
    const cached = this.#ends.get(key);
    if (cached === undefined) return null;
    const end = cached.epoch < epoch ? Math.max(cached.end, cached.before) : cached.before;
    return end < 0 ? null : end;
  }
}
