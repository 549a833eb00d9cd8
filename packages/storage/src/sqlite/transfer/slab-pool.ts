import { registerMemory } from "@vitrine/core";
import { LongLivedGarbage } from "./shared-garbage.ts";

/** Sizes are rounded up to a multiple of this, so that similar requests fit the same slab. */
const SIZE_STEP_BYTES = 128 * 1024;
/** A free slab serves a request if it is at most this many times as large. */
const OVERSIZE_MAX = 1.5;
/** Tails evict several megabytes at once. Beyond this limit, the oldest free slabs are garbage collected. */
const FREE_BYTES_MAX = 24 * 1024 * 1024;

/** Shared memory that is reused once its last reference is released (L100). Reused slabs are not cleared. */
export class SlabPool {
  readonly #garbage = new LongLivedGarbage();
  /** In order of release. */
  readonly #free: SharedArrayBuffer[] = [];
  #freeBytes = 0;
  #allocatedBytes = 0;

  get freeBytes(): number {
    return this.#freeBytes;
  }

  /** The size of the slabs that were allocated instead of reused since the previous call. */
  takeAllocatedBytes(): number {
    const bytes = this.#allocatedBytes;
    this.#allocatedBytes = 0;
    return bytes;
  }

  /** A slab of at least this size, without references. */
  take(sizeBytes: number, maxBytes = sizeBytes * OVERSIZE_MAX): SharedArrayBuffer {
    const slabBytes = Math.ceil(sizeBytes / SIZE_STEP_BYTES) * SIZE_STEP_BYTES;
    const at = this.#free.findLastIndex(
      ({ byteLength }) => byteLength >= slabBytes && byteLength <= Math.max(slabBytes, maxBytes),
    );
    if (at !== -1) return this.#remove(at);
    this.#garbage.record(slabBytes);
    this.#allocatedBytes += slabBytes;
    const slab = new SharedArrayBuffer(slabBytes);
    registerMemory(slab, () => this.#put(slab));
    return slab;
  }

  #put(slab: SharedArrayBuffer): void {
    this.#free.push(slab);
    this.#freeBytes += slab.byteLength;
    while (this.#freeBytes > FREE_BYTES_MAX) this.#remove(0);
  }

  #remove(at: number): SharedArrayBuffer {
    const slab = this.#free.splice(at, 1)[0]!;
    this.#freeBytes -= slab.byteLength;
    return slab;
  }
}
