/**
 * Encodes a staged write batch, an *entry*. The same bytes pass through the ring and are stored in staging.db, so
 * this is a storage format: existing codes and layouts must not change.
 *
 *   entry:   u32 length, f64 sequence, f64 indexed sequence, operations, END; zero-padded to a multiple of 4 bytes
 *   number:  a little-endian base-128 varint of `value + NUMBER_BIAS`, or NULL_CODE, or FLOAT_CODE and an f64
 *   text:    u16 length in bytes, UTF-8
 *   list:    a number that counts the items, then the items
 *
 * Fixed-width fields are little-endian. An operation is one byte of `OP`, followed by the fields listed there.
 */

export const OP = {
  end: 0,
  /** Text: the log that the following operations apply to. */
  key: 1,
  /** Base offset, last offset, leader epoch, max timestamp, record count, CRC, length, and the batch. */
  append: 2,
  /** Offset. */
  highWatermark: 3,
  /** Producer id, first offset, last offset, last stable offset. */
  aborted: 4,
  /** A list of epoch and start offset. */
  epochs: 5,
  /** A list of removed producer ids, and a list of changed producers (see `entry-writer.ts`). */
  producers: 6,
  /** A list of shard (text), file number and commit count: the files of a `Baseline`. */
  baseline: 7,
} as const;

export const SEQUENCE_AT = 4;
export const INDEXED_SEQUENCE_AT = 12;
export const HEADER_BYTES = 20;

export const FLOAT_CODE = 0;
export const NULL_CODE = 1;
/** Makes room for the two codes and for -1, Kafka's "none". */
export const NUMBER_BIAS = 3;

/**
 * The state of the data files on which later entries build. If a file has lost commits since, replaying entries into it
 * could leave a gap or revive truncated records, so recovery skips them (L92).
 */
export interface Baseline {
  /** The data files contain all entries up to this sequence number. */
  readonly sequence: number;
  readonly files: readonly { readonly shard: string; readonly fileNo: number; readonly commits: number }[];
}
