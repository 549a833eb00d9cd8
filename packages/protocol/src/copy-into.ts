/** Below this size, a native call costs more than it saves. */
const NATIVE_FROM_BYTES = 512;

/**
 * Copies `source` to `at` in `target`, as `target.set(source, at)` does. Where one of the two is memory that threads share, V8 copies byte by byte
 * unless both happen to lie alike in their words; Node's `fill` with as many bytes as there is room for is one memcpy, eight times as fast. Nobody else
 * may be at work on these bytes.
 */
export function copyInto(target: Uint8Array, source: Uint8Array, at = 0): void {
  if (source.length < NATIVE_FROM_BYTES) target.set(source, at);
  else Buffer.from(target.buffer, target.byteOffset, target.byteLength).fill(source, at, at + source.length);
}
