/** Decides when a busy producer delays small batches, so that they grow (PR12). */
import type { PartitionQueue } from "./partition-queue.ts";
import { FULL_BATCH_BYTES } from "./sticky-partitioner.ts";

/** With this many calls in progress, small batches linger. */
const BUSY_CALLS = 16;
/** How long the producer then counts as busy, because between two batches most callers have no call in progress. */
const BUSY_MS = 50;
/** Below Kafka's default `linger.ms` of 5. With 64 writers it nearly halves the brokers' cost per record. */
const LINGER_MS = 3;
/** Lingering ends when more than this share of the recent peak of pending bytes is ready to be sent. */
const READY_SHARE = 2 / 3;
/** Longer than a slow commit, so that a loaded broker does not get smaller batches. */
const PEAK_MS = 1_000;

export class Linger {
  readonly #waiting: ReadonlySet<PartitionQueue>;
  readonly #pendingBytes: ReadonlyMap<string, number>;
  /** The recent maximum of the total pending bytes. */
  #peakBytes = 0;
  #peakUntilMs = -Infinity;
  #busyUntilMs = -Infinity;
  #lingerUntilMs: number | null = null;

  /** Takes the sender's own collections: the queues without a batch in flight, and the bytes by partition key. */
  constructor(waiting: ReadonlySet<PartitionQueue>, pendingBytes: ReadonlyMap<string, number>) {
    this.#waiting = waiting;
    this.#pendingBytes = pendingBytes;
  }

  /** Returns the time until which new batches wait, or null. Queues linger together so that they share requests. */
  until(nowMs: number, concurrentCalls: number | null, totalPendingBytes: number): number | null {
    if (concurrentCalls !== null && concurrentCalls >= BUSY_CALLS) this.#busyUntilMs = nowMs + BUSY_MS;
    if (totalPendingBytes >= this.#peakBytes || nowMs >= this.#peakUntilMs) {
      // The peak is halved, not reset, so that it outlasts a short pause between two batches.
      this.#peakBytes = Math.max(totalPendingBytes, Math.min(this.#peakBytes / 2, FULL_BATCH_BYTES));
      this.#peakUntilMs = nowMs + PEAK_MS;
    }
    const untilMs = this.#lingerUntilMs ?? nowMs + LINGER_MS;
    this.#lingerUntilMs = null;
    if (concurrentCalls === null || nowMs >= this.#busyUntilMs || nowMs >= untilMs) return null;
    let readyBytes = 0;
    for (const { batch, pending, hasCallerIdentity, partitionKey } of this.#waiting) {
      if (batch !== null || pending.isEmpty || hasCallerIdentity) continue;
      const bytes = this.#pendingBytes.get(partitionKey)!;
      if (bytes >= FULL_BATCH_BYTES) return null;
      readyBytes += bytes;
    }
    // Callers that wait for each outcome send nothing more, so once most of them are back, lingering is idle time.
    return readyBytes === 0 || readyBytes > this.#peakBytes * READY_SHARE ? null : (this.#lingerUntilMs = untilMs);
  }
}
