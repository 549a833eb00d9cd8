/** The high watermark rule (P6, P7; KAFKA-15583), isolated so that it can be read and tested on its own. */
export interface HighWatermarkInput {
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** The leader's durable end offset. */
  readonly ownDurableEndOffset: number;
  /** The size of the committed ISR. Below `minIsr`, the high watermark does not advance, regardless of `acks`. */
  readonly isrSize: number;
  readonly minIsr: number;
  /** Durable end offsets of the followers in the maximal ISR or about to join it; 0 before a follower's first fetch. */
  readonly followerDurableEndOffsets: Iterable<number>;
}

/** Returns the new high watermark, which never decreases and never passes the leader's durable end offset. */
export function highWatermark(input: HighWatermarkInput): number {
  if (input.isrSize < input.minIsr) return input.highWatermark;
  let lowest = Math.min(input.ownDurableEndOffset, input.logEndOffset);
  for (const end of input.followerDurableEndOffsets) if (end < lowest) lowest = end;
  return Math.max(input.highWatermark, lowest);
}
