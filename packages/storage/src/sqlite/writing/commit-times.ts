import type { CommitStats } from "../transfer/messages.ts";

export interface DiskStats {
  /** The number of transactions, each of which commits one or more write batches. */
  readonly commits: number;
  readonly writeBatches: number;
  /** Payload bytes committed. */
  readonly bytes: number;
  /** Recent commit latencies in milliseconds; 0 before the first commit. */
  readonly commitMs: { readonly p50: number; readonly p99: number; readonly max: number };
}

const SAMPLES = 2048;

/** Commit counters, and the durations of the last SAMPLES commits. */
export class CommitTimes {
  readonly #ms = new Float64Array(SAMPLES);
  #commits = 0;
  #writeBatches = 0;
  #bytes = 0;

  record(stats: CommitStats, writeBatches: number): void {
    this.#ms[this.#commits % SAMPLES] = stats.endedMs - stats.beganMs;
    this.#commits++;
    this.#writeBatches += writeBatches;
    this.#bytes += stats.bytes;
  }

  stats(): DiskStats {
    const sorted = this.#ms.slice(0, Math.min(this.#commits, SAMPLES)).toSorted();
    const at = (share: number) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
    return {
      commits: this.#commits,
      writeBatches: this.#writeBatches,
      bytes: this.#bytes,
      commitMs: {
        p50: at(0.5),
        p99: at(0.99),
        max: at(1),
      },
    };
  }
}
