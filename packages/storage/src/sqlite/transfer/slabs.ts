import { releaseMemory, retainMemory } from "@vitrine/core";
import { copyInto } from "@vitrine/protocol/copy-into";
import { SlabPool } from "./slab-pool.ts";

const SLAB_BYTES = 1024 * 1024;
/** Larger allocations get a slab of their own. */
const LARGE_BYTES = SLAB_BYTES / 4;
/** A retained batch keeps at most this many times its size alive, or one slab. */
const ADOPT_WASTE_MAX = 4;

/**
 * Memory that this thread shares with the storage thread. Views are cut consecutively from slabs. The total is bounded
 * by the store's limits on tails and uncommitted bytes, and because tails move long-lived batches out (L79).
 */
export class Slabs {
  readonly #pool = new SlabPool();
  /** Retained while views are cut from it. */
  #slab: SharedArrayBuffer | null = null;
  #used = 0;

  get freeBytes(): number {
    return this.#pool.freeBytes;
  }

  /** The size of the slabs that were allocated instead of reused since the previous call. */
  takeAllocatedBytes(): number {
    return this.#pool.takeAllocatedBytes();
  }

  /** Uninitialized memory, with one reference for the caller (L100). */
  allocate(sizeBytes: number): Uint8Array {
    const view =
      sizeBytes > LARGE_BYTES ? new Uint8Array(this.#pool.take(sizeBytes), 0, sizeBytes) : this.#cut(sizeBytes);
    retainMemory(view.buffer);
    return view;
  }

  /** Returns the bytes themselves, or a copy if they are not in shared memory or would keep much more memory alive. */
  adopt(bytes: Uint8Array): Uint8Array {
    const { buffer, byteLength } = bytes;
    if (buffer instanceof SharedArrayBuffer && buffer.byteLength <= Math.max(SLAB_BYTES, byteLength * ADOPT_WASTE_MAX))
      return bytes;
    const copy = this.allocate(byteLength);
    copyInto(copy, bytes);
    return copy;
  }

  #cut(sizeBytes: number): Uint8Array {
    if (!this.#slab || this.#used + sizeBytes > this.#slab.byteLength) {
      if (this.#slab) releaseMemory(this.#slab);
      // Request exactly SLAB_BYTES, because `adopt` would copy small batches out of a larger slab.
      this.#slab = this.#pool.take(SLAB_BYTES, SLAB_BYTES);
      retainMemory(this.#slab);
      this.#used = 0;
    }
    const view = new Uint8Array(this.#slab, this.#used, sizeBytes);
    // Aligned, so that two threads never work on one word.
    this.#used += (sizeBytes + 7) & ~7;
    return view;
  }
}
