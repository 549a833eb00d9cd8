/** Below this size, a native call costs more than it saves. */
const NATIVE_FROM_BYTES = 512;

/**
 * Equivalent to `target.set(source, at)`. If either is shared memory, V8 copies byte by byte unless both have the same
 * word alignment. `Buffer.fill` with a pattern of the exact length is one memcpy, which is eight times as fast. No
 * other thread may access these bytes during the copy.
 */
export function copyInto(target: Uint8Array, source: Uint8Array, at = 0): void {
  if (source.length < NATIVE_FROM_BYTES) target.set(source, at);
  else Buffer.from(target.buffer, target.byteOffset, target.byteLength).fill(source, at, at + source.length);
}
