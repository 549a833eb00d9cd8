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

/** Traces individual records through the local broker. */
export interface RecordFollower {
  /**
   * Traces a partition's next record until `stop`. Returns null if this broker is not the leader or is at its trace
   * limit.
   */
  nextRecord(
    topic: string,
    partition: number,
    onMark: (mark: RecordMark) => void,
  ): { readonly offset: number; readonly stop: () => void } | null;
  /**
   * Reports commits past an offset by groups that this broker coordinates. Returns a stop function, or null at the
   * limit.
   */
  watchCommitsPast(
    at: { readonly topic: string; readonly partition: number; readonly offset: number },
    onMark: (mark: RecordMark) => void,
  ): (() => void) | null;
}
