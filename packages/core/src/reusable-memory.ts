/**
 * Reference counts for buffers that are reused or freed without garbage collection (L100).
 *
 * Code that returns a view of such a buffer always takes a reference first. Only a caller that knows when the view's
 * last use ends releases it. A reference that is never released leaves the buffer to the garbage collector, so a
 * missing release costs only speed. Buffers that were not registered are ignored.
 */
import { invariant } from "./invariant.ts";

interface Count {
  references: number;
  readonly onUnused: () => void;
}

const counts = new WeakMap<ArrayBufferLike, Count>();

/** Starts counting at zero. `onUnused` runs whenever the last reference is released. */
export function registerMemory(buffer: ArrayBufferLike, onUnused: () => void): void {
  counts.set(buffer, { references: 0, onUnused });
}

export function retainMemory(buffer: ArrayBufferLike): void {
  const count = counts.get(buffer);
  if (count) count.references++;
}

/** Must match exactly one `retainMemory`. Prefer `MemoryHolds`, which cannot release twice. */
export function releaseMemory(buffer: ArrayBufferLike): void {
  const count = counts.get(buffer);
  if (!count) return;
  invariant(count.references > 0, "a buffer was released more often than it was retained");
  if (--count.references === 0) count.onUnused();
}

/** The references held by one owner, such as a fetch or a write batch. They are released together. */
export class MemoryHolds {
  #buffers: ArrayBufferLike[] | null = null;

  get isEmpty(): boolean {
    return this.#buffers === null;
  }

  add(buffer: ArrayBufferLike): void {
    if (!counts.has(buffer)) return;
    this.#buffers ??= [];
    if (this.#buffers.lastIndexOf(buffer) !== -1) return;
    this.#buffers.push(buffer);
    retainMemory(buffer);
  }

  /** Views of the buffers must not be used afterwards. */
  release(): void {
    const buffers = this.#buffers;
    this.#buffers = null;
    if (buffers) for (const buffer of buffers) releaseMemory(buffer);
  }
}

/** Keeps a buffer's contents valid until `holds` is released, or permanently if there is none. */
export function holdMemory(buffer: ArrayBufferLike, holds: MemoryHolds | undefined): void {
  if (holds) holds.add(buffer);
  else retainMemory(buffer);
}

const HOLDS = Symbol("memory holds");

interface Message {
  [HOLDS]?: MemoryHolds;
}

/** Passes references along with the request or response that contains the views, for its last user to release. */
export function attachHolds(message: object, holds: MemoryHolds): void {
  if (!holds.isEmpty) (message as Message)[HOLDS] = holds;
}

/** Moves the reference that a frame was allocated with to the message that was decoded from it. Call it once. */
export function attachFrame(message: object, { buffer }: Uint8Array): void {
  const holds = new MemoryHolds();
  holds.add(buffer);
  releaseMemory(buffer);
  attachHolds(message, holds);
}

export function holdsOf(message: object): MemoryHolds | undefined {
  return (message as Message)[HOLDS];
}
