/**
 * What earlier waits have learned about groups. Brokers hold it only in memory, and a test that kills one would
 * otherwise lose the start of a `latest` consumer that it has already seen ready (GR3).
 */
import { type GroupRun, LruMap } from "@vitrine/core";

const STARTS_MAX = 50_000;
const GROUPS_MAX = 1_000;

export class KnownRuns {
  readonly #starts = new LruMap<string, { readonly offset: number; readonly runSinceMs: number | undefined }>(
    STARTS_MAX,
  );
  readonly #topics = new LruMap<string, readonly string[]>(GROUPS_MAX);

  /** The topics of the group's current or last run. */
  topics(group: string, run: GroupRun | null): readonly string[] {
    return run === null ? (this.#topics.get(group) ?? []) : this.#topics.put(group, run.topics);
  }

  /** Stores the start that the leader has `reported`. Without one, returns the stored start, unless its run is over. */
  start(
    key: readonly [group: string, topicId: string, partition: number],
    run: GroupRun | null,
    reported: number | null,
  ) {
    const runSinceMs = run?.memberships.find(({ untilMs }) => untilMs === undefined)?.sinceMs;
    if (reported !== null) return this.#starts.put(key.join("/"), { offset: reported, runSinceMs }).offset;
    const known = this.#starts.get(key.join("/"));
    return known && (run === null || known.runSinceMs === runSinceMs) ? known.offset : null;
  }
}
