/**
 * The record that ends a transaction in a partition (KIP-98): an uncompressed control batch from the transaction
 * coordinator.
 */
const HEADER_BYTES = 61;
const RECORD_COUNT_AT = 57;
const KEY_BYTES = 4;
const VALUE_BYTES = 6;
const ABORT = 0;
const COMMIT = 1;

export interface TransactionMarker {
  /** False: the transaction was aborted. */
  readonly commits: boolean;
  readonly coordinatorEpoch: number;
}

/**
 * Reads the transaction marker in a control batch; null for other control records, or if compaction has emptied the
 * batch.
 */
export function transactionMarkerIn(batch: Uint8Array): TransactionMarker | null {
  const view = new DataView(batch.buffer, batch.byteOffset, batch.byteLength);
  if (batch.length < HEADER_BYTES || view.getInt32(RECORD_COUNT_AT) === 0) return null;
  // Skip the record's length, attributes, timestamp delta and offset delta, to reach the key length.
  let at = skipVarint(batch, HEADER_BYTES) + 1;
  at = skipVarint(batch, skipVarint(batch, at));
  // Zigzag encoding doubles these one-byte lengths.
  if (batch[at] !== 2 * KEY_BYTES || batch[at + KEY_BYTES + 1]! < 2 * VALUE_BYTES) return null;
  if (at + KEY_BYTES + VALUE_BYTES + 2 > batch.length) return null;
  // The key and the value each start with a two-byte version.
  const type = view.getInt16(at + 3);
  if (type !== ABORT && type !== COMMIT) return null;
  return { commits: type === COMMIT, coordinatorEpoch: view.getInt32(at + KEY_BYTES + 4) };
}

/** The position after the varint that starts at `from`. */
function skipVarint(bytes: Uint8Array, from: number): number {
  let at = from;
  while ((bytes[at] ?? 0) >= 0x80) at++;
  return at + 1;
}
