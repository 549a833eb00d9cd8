import { copyInto } from "@vitrine/protocol/copy-into";
import { KeptGarbage } from "./shared-garbage.ts";

/**
 * Memory that this thread and the storage thread both see. Views are cut from slabs one behind the other; a slab lives as long as somebody holds
 * a view of it. What bounds the sum is the store's bound on tails and uncommitted bytes, and that tails move what they keep for long (L79).
 */
const SLAB_BYTES = 1024 * 1024;
/** Larger ones get memory of their own. */
const LARGE_BYTES = SLAB_BYTES / 4;
/** A batch that is kept keeps at most so many times its size alive, or one slab. */
const ADOPT_WASTE_MAX = 4;

export class Slabs {
  readonly #garbage = new KeptGarbage();
  #slab: SharedArrayBuffer | null = null;
  #used = 0;

  allocate(sizeBytes: number): Uint8Array {
    if (sizeBytes > LARGE_BYTES) return new Uint8Array(this.#newSlab(sizeBytes));
    if (!this.#slab || this.#used + sizeBytes > SLAB_BYTES) {
      this.#slab = this.#newSlab(SLAB_BYTES);
      this.#used = 0;
    }
    const view = new Uint8Array(this.#slab, this.#used, sizeBytes);
    // Aligned, so that two threads never work on one word.
    this.#used += (sizeBytes + 7) & ~7;
    return view;
  }

  /** The bytes in shared memory: as they are, or a copy where they are not in it or would keep much more than themselves alive. */
  adopt(bytes: Uint8Array): Uint8Array {
    const { buffer, byteLength } = bytes;
    if (buffer instanceof SharedArrayBuffer && buffer.byteLength <= Math.max(SLAB_BYTES, byteLength * ADOPT_WASTE_MAX))
      return bytes;
    const copy = this.allocate(byteLength);
    copyInto(copy, bytes);
    return copy;
  }

  #newSlab(sizeBytes: number): SharedArrayBuffer {
    this.#garbage.note(sizeBytes);
    return new SharedArrayBuffer(sizeBytes);
  }
}
