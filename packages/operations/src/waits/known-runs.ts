/**
 * What earlier waits have learned about groups. Brokers hold it only in memory, and a test that kills one would
 * otherwise lose the start of a `latest` consumer that it has already seen ready (GR3).
 */
import { type GroupRun, LruMap } from "@vitrine/core";

const STARTS_MAX = 50_000;
const GROUPS_MAX = 1_000;

interface KnownStart {
  readonly offset: number;
  readonly runSinceMs: number | undefined;
  readonly memberIds: ReadonlySet<string>;
}

/** A group as one check of a wait sees it. */
export interface SeenGroup {
  readonly group: string;
  readonly run: GroupRun | null;
  readonly memberIds: ReadonlySet<string>;
}

export class KnownRuns {
  readonly #starts = new LruMap<string, KnownStart>(STARTS_MAX);
  readonly #topics = new LruMap<string, readonly string[]>(GROUPS_MAX);

  /** The topics of the group's current or last run. */
  topics(group: string, run: GroupRun | null): readonly string[] {
    if (run === null || run.topics.length === 0) return this.#topics.get(group) ?? [];
    return this.#topics.put(group, run.topics);
  }

  /** Combines the start that the leader has `reported`, if any, with the stored one. Null if it is unknown. */
  start({ group, run, memberIds }: SeenGroup, topicId: string, partition: number, reported: number | null) {
    const key = `${topicId}/${partition}/${group}`;
    const known = this.#starts.get(key);
    const runSinceMs = run?.memberships.find(({ untilMs }) => untilMs === undefined)?.sinceMs;
    if (reported !== null) {
      const offset = run?.mayContinue && known ? Math.min(reported, known.offset) : reported;
      return this.#starts.put(key, { offset, runSinceMs, memberIds }).offset;
    }
    if (known === undefined) return null;
    // A new coordinator knows no run, but the members keep their ids. A later run may have begun further back.
    const isSameRun = run === null ? !known.memberIds.isDisjointFrom(memberIds) : known.runSinceMs === runSinceMs;
    return isSameRun ? known.offset : null;
  }
}
