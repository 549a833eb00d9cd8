/**
 * When records reached their partitions, as far as the end offsets show. A record's timestamp is its producer's choice:
 * during a backfill of last week's orders, a group that keeps up has unread records that are a week old, but that have
 * waited for a second.
 */
import { partitionKey } from "@vitrine/core";

interface Mark {
  readonly end: number;
  /** The last time at which the partition ended there. All records from `end` on were appended later. */
  seenMs: number;
}

/** Marks thin out with age, so a day needs about 50, and a waiting time is overstated by at most this share. */
const PRECISION = 1 / 3;
/** Outlasts a round without viewers. */
const UNUSED_MS = 60_000;
/** Three times the default commit interval. */
const FIRST_COMMITS_MS = 15_000;
const SUSPECT_AGE_S = 600;

export class AppendTimes {
  /** Oldest first. */
  readonly #marks = new Map<string, Mark[]>();
  readonly #followedSinceMs = new Map<string, number>();

  /** `seenMs` is when the leader reported this end offset. */
  note(topic: string, partition: number, end: number, seenMs: number): void {
    const key = partitionKey(topic, partition);
    const marks = this.#marks.get(key) ?? [];
    const last = marks.at(-1);
    if (last === undefined) this.#followedSinceMs.set(key, seenMs);
    if (last?.end === end) return void (last.seenMs = seenMs);
    // The log was truncated, or its topic created again.
    if (last === undefined || end < last.end) return void this.#marks.set(key, [{ end, seenMs }]);
    marks.push({ end, seenMs });
    for (let at = marks.length - 2; at > 0; at--) {
      const [older, newer] = [marks[at - 1]!, marks[at + 1]!];
      if (newer.seenMs - older.seenMs <= PRECISION * (seenMs - newer.seenMs)) marks.splice(at, 1);
    }
  }

  /** The longest time for which the record at an offset can have been in the log. Infinity if that is unknown. */
  longestWaitS(topic: string, partition: number, offset: number, nowMs: number): number {
    const mark = this.#marks.get(partitionKey(topic, partition))?.findLast(({ end }) => end <= offset);
    return mark === undefined ? Infinity : Math.max(0, nowMs - mark.seenMs) / 1_000;
  }

  /**
   * The time lag of a group whose next record is `ageS` old. Just after a start, nothing is known about its
   * records' arrival, and an old timestamp may be a backlog or a backfill. It is null until commits decide.
   */
  timeLagS(
    at: { topic: string; partition: number; offset: number },
    ageS: number,
    isRead: boolean,
    nowMs: number,
  ): number | null {
    const waitS = this.longestWaitS(at.topic, at.partition, at.offset, nowMs);
    const followedMs = nowMs - (this.#followedSinceMs.get(partitionKey(at.topic, at.partition)) ?? -Infinity);
    const isUndecided = isRead && waitS === Infinity && ageS >= SUSPECT_AGE_S && followedMs < FIRST_COMMITS_MS;
    return isUndecided ? null : Math.min(ageS, waitS);
  }

  clear(): void {
    this.#marks.clear();
    this.#followedSinceMs.clear();
  }

  /** Forgets the partitions that no active group reads. */
  sweep(nowMs: number): void {
    for (const [key, marks] of this.#marks) {
      if (nowMs - marks.at(-1)!.seenMs <= UNUSED_MS) continue;
      this.#marks.delete(key);
      this.#followedSinceMs.delete(key);
    }
  }
}
