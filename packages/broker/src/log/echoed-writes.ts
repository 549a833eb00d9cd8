/**
 * Tracks the newest batches that their writer echoes: it passes them to its own readers when they are acknowledged.
 * A waiting fetch of that process need not complete for them, which saves a response and a request per write (B111).
 */
import type { Partition } from "@vitrine/replication";

/** A fetch still returns echoed batches after this long, because their acknowledgement may be lost or late. */
export const ECHO_WAIT_MS = 250;
/** Or once it lags this far, so that its response stays small and is served from memory. */
const ECHOED_OFFSETS_MAX = 256;

/** Consecutive offsets that one process wrote. */
interface Run {
  readonly echoId: number;
  readonly fromOffset: number;
  endOffset: number;
}

export class EchoedWrites {
  readonly #runs = new WeakMap<Partition, Run>();

  add(partition: Partition, echoId: number, fromOffset: number, endOffset: number): void {
    const run = this.#runs.get(partition);
    if (run?.echoId === echoId && run.endOffset === fromOffset) run.endOffset = endOffset;
    else this.#runs.set(partition, { echoId, fromOffset, endOffset });
  }

  /** Whether this process echoes the whole range, so that its fetch may keep waiting. */
  covers(partition: Partition, echoId: number, fromOffset: number, endOffset: number): boolean {
    const run = this.#runs.get(partition);
    if (run?.echoId !== echoId || endOffset - fromOffset > ECHOED_OFFSETS_MAX) return false;
    return run.fromOffset <= fromOffset && endOffset <= run.endOffset;
  }
}
