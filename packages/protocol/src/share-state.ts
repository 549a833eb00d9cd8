/**
 * The durable state of a share partition. The partition leader reads and writes it at the group's coordinator, with
 * ReadShareGroupState and WriteShareGroupState. `SHARE_STATE_TAG` carries what those messages have no field for.
 */

/** Kafka's delivery states. A locked record is `available`, and accepted and archived records are both `complete`. */
export const STORED_STATE = { available: 0, complete: 2, archiving: 3 } as const;

export interface ShareStateRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly state: keyof typeof STORED_STATE;
  /** 0 in a complete range, so that neighbouring complete ranges merge. */
  readonly deliveryCount: number;
  /** The wall-clock time before which an available record is not delivered; 0 if it is not delayed. */
  readonly availableAtMs: number;
  /** Why an archiving record failed, or the lease that has locked an available one until `availableAtMs`. */
  readonly reason: string | null;
}

/** Record counts since the state was created. */
export interface ShareTotals {
  readonly accepted: number;
  /** Rejected, or out of delivery attempts. */
  readonly failed: number;
  /** Offsets that retention, compaction or DeleteRecords removed before they were complete. */
  readonly lost: number;
  /** Releases, rejections and locks that ended without an acknowledgement. Stored state may lack it. */
  readonly failedAttempts?: number;
}

export interface ShareState {
  /** Changes with every reset, and never repeats for a group id, even after the group is deleted. */
  readonly stateEpoch: number;
  /** The sequence of the last applied update or read. The next update has this sequence plus one. */
  readonly sequence: number;
  /** -1 until the first fetch resolves `share.auto.offset.reset`. */
  readonly startOffset: number;
  /** Ascending and disjoint. Any other offset from `startOffset` on is available and has never been delivered. */
  readonly ranges: readonly ShareStateRange[];
  readonly totals: ShareTotals;
}

/**
 * Its ranges replace the stored state of their offsets. The coordinator rejects an update with another state epoch or
 * an older leader epoch, and ignores one whose sequence it has already applied, so a retry is safe. Every read fences
 * the updates of earlier readers (FENCED_STATE_EPOCH).
 */
export type ShareStateUpdate = ShareState;
