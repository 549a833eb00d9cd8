/**
 * The definition of lag for groups, tails and replicas, used by REST, frames, views, metrics, health status and the
 * console. As in Kafka, lag is counted in offsets. A group whose remaining offsets hold only transaction markers has no
 * lag (`CommittedTimes`).
 */

/** Ends of a partition as its leader says them; null: not known. */
export interface Ends {
  readonly logStart: number | null;
  readonly end: number | null;
}

/** Where the first record is that waits for a reader at `position` (null: it has none). What was deleted does not wait any more. */
export function firstWaiting(position: number | null, { logStart }: Pick<Ends, "logStart">): number | null {
  if (position === null || logStart === null) return position ?? logStart;
  return Math.max(position, logStart);
}

/** How much waits for a reader at `position`: from there, or from the start of the log where that has passed it, to the end. null: not known. */
export function lagOf(position: number | null, ends: Ends): number | null {
  const from = firstWaiting(position, ends);
  return from === null || ends.end === null ? null : Math.max(0, ends.end - from);
}
