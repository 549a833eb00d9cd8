/** Finds the records whose producer has delayed them, and reports each once to the state machine (SH50, SH51). */
import { MemoryHolds } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { compressionOf, containsDelayHeader, delaysOf } from "@vitrine/protocol";
import { type Now, OPEN_RECORDS_MAX, type SharePartitionMachine } from "@vitrine/coordinators/share-partition";
import type { ReadBatch, ShareReader } from "./share-reader.ts";

/** Bounds the work of one turn. */
const STEP_BYTES = 256 * 1024;
/** How far one batch may exceed the limit of open records. Without this, each completed job would decode it again. */
const EXCESS_RECORDS_MAX = OPEN_RECORDS_MAX / 4;

interface ScannedShare {
  readonly reader: ShareReader;
  readonly endOffset: number;
  readonly readsCommitted: boolean;
  readonly isRecompressed: boolean;
  changed(): void;
}

export class DelayScanner {
  readonly #share: ScannedShare;
  readonly #machine: SharePartitionMachine;
  readonly #now: () => Now;
  #scannedOffset = 0;

  constructor(share: ScannedShare, machine: SharePartitionMachine, now: () => Now) {
    this.#share = share;
    this.#machine = machine;
    this.#now = now;
  }

  /** The state machine knows every delay below this offset. */
  get nextOffset(): number {
    return this.#machine.nextUnreadOffset(this.#scannedOffset);
  }

  /** `batches` are the result of a read from `from`. */
  scan(from: number, batches: readonly ReadBatch[]): void {
    const { nextOffset } = this;
    // At the limit of open records, a read passes the unread ones, and none of them is acquired.
    if (from > nextOffset || this.#machine.unreadRoom <= 0) return;
    const now = this.#now();
    for (const { batch, kind, lastOffset } of batches) {
      if (lastOffset < nextOffset) continue;
      this.#scannedOffset = lastOffset + 1;
      if (kind !== "data" || !this.#mayHaveDelays(batch)) continue;
      this.#share.changed();
      for (const delay of delaysOf(batch.bytes, now.wallMs)) {
        if (this.#machine.unreadRoom <= -EXCESS_RECORDS_MAX) {
          this.#scannedOffset = delay.firstOffset;
          return;
        }
        this.#machine.delayUnread(delay, now);
      }
    }
  }

  /** One step towards the offset, ahead of the consumers. After "pending", the share partition's key is touched. */
  scanAhead(endOffset: number): "pending" | "done" {
    const { reader, endOffset: upTo, readsCommitted } = this.#share;
    const [from, lastOffset] = [this.nextOffset, Math.min(endOffset, upTo) - 1];
    if (from > lastOffset) return "done";
    // Later delayed records must not use up the room of earlier waiting ones.
    if (this.#machine.unreadRoom < OPEN_RECORDS_MAX / 2) return "done";
    const holds = new MemoryHolds();
    const batches = reader.read({ from, upTo, lastOffset, maxBytes: STEP_BYTES, readsCommitted }, holds);
    if (typeof batches !== "string") this.scan(from, batches);
    holds.release();
    if (batches === "pending") return "pending";
    // Without progress, the rest is unreadable or was removed by compaction.
    if (this.nextOffset === from || this.nextOffset > lastOffset) return "done";
    this.#share.changed();
    return "pending";
  }

  /** The HTTP API does not compress, so a compressed batch can be its own only if the topic sets a codec. */
  #mayHaveDelays({ bytes, meta }: Batch): boolean {
    if (compressionOf(meta.attributes) !== "none") return this.#share.isRecompressed;
    return containsDelayHeader(bytes);
  }
}
