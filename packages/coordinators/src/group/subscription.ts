/**
 * Reads the topics of a `ConsumerProtocolSubscription` as version 0, which is a prefix of every later version. Returns
 * null for other bytes, such as those of Connect or a custom protocol.
 */
export function subscribedTopicsOf(metadata: Uint8Array): string[] | null {
  const view = new DataView(metadata.buffer, metadata.byteOffset, metadata.byteLength);
  if (metadata.length < 6 || view.getInt16(0) < 0) return null;
  const count = view.getInt32(2);
  // Each topic takes two bytes at least.
  if (count < 0 || count * 2 > metadata.length - 6) return null;
  const topics: string[] = [];
  let at = 6;
  for (let left = count; left > 0; left--) {
    if (at + 2 > metadata.length) return null;
    const length = view.getInt16(at);
    at += 2;
    if (length < 0 || at + length > metadata.length) return null;
    // Valid topic names are ASCII, so no UTF-8 decoding is needed.
    topics.push(String.fromCharCode(...metadata.subarray(at, at + length)));
    at += length;
  }
  return topics;
}
