/** A stage that a traced record has reached. Times are `performance.now()` values of this process. */
export interface RecordMark {
  readonly stage:
    | "received"
    | "appended"
    | "sent"
    | "stored"
    | "readable"
    | "answered"
    | "delivered"
    | "committed"
    | "lost";
  readonly atMs: number;
  readonly broker?: number;
  readonly group?: string;
  readonly clientId?: string | null;
  readonly remote?: string;
}

/** What the broker in this process can tell of single records. */
export interface RecordFollower {
  /** Follows the next record of a partition that it leads, until `stop`; null: it does not lead it, or follows as many as it may. */
  nextRecord(
    topic: string,
    partition: number,
    tell: (mark: RecordMark) => void,
  ): { readonly offset: number; readonly stop: () => void } | null;
  /** Tells of the groups that it coordinates when they commit behind an offset, until called; null: as many ask as may. */
  commitsBehind(
    at: { readonly topic: string; readonly partition: number; readonly offset: number },
    tell: (mark: RecordMark) => void,
  ): (() => void) | null;
}
