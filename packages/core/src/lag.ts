/**
 * The definition of lag for groups, tails and replicas, used by REST, frames, views, metrics, health status and the
 * console. As in Kafka, lag is counted in offsets. A group whose remaining offsets hold only transaction markers has no
 * lag (`CommittedTimes`).
 */

/** A partition's start and end offsets as reported by its leader; null if unknown. */
export interface Ends {
  readonly logStart: number | null;
  readonly end: number | null;
}

/** The offset of a reader's next record, skipping deleted records. `position` is null if the reader has no offset. */
export function nextUnreadOffset(position: number | null, { logStart }: Pick<Ends, "logStart">): number | null {
  if (position === null || logStart === null) return position ?? logStart;
  return Math.max(position, logStart);
}

/** The number of offsets from a reader's next record to the end of the partition; null if unknown. */
export function lagOf(position: number | null, ends: Ends): number | null {
  const from = nextUnreadOffset(position, ends);
  return from === null || ends.end === null ? null : Math.max(0, ends.end - from);
}

/** A lag up to this size may consist only of transaction markers, so it is always worth a read to find out. */
export const MARKER_LAG_MAX = 100;

/** Whether a partition of an awaited topic counts for a group that has neither a commit nor an owner for it. */
export function mayHaveRecords(ends: Ends): boolean {
  return lagOf(null, ends) !== 0;
}

/**
 * The topics in which a group's lag includes partitions with neither a commit nor an owner. Members that return
 * get all of them, and an assignor may leave some unread if the subscriptions differ. A group without a protocol type
 * selects its partitions itself.
 */
export function awaitedTopics(
  { protocolType, state }: { readonly protocolType: string; readonly state: string },
  members: readonly { readonly topics: readonly string[] }[],
  committedTopics: Iterable<string>,
): string[] {
  if (members.length === 0) return protocolType === "" ? [] : [...committedTopics];
  const subscribed = new Set(members.flatMap(({ topics }) => topics));
  return state === "Stable" && members.some(({ topics }) => topics.length < subscribed.size) ? [...subscribed] : [];
}
