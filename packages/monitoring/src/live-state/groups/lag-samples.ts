import { groupOfPartitionKey } from "@vitrine/api";
import { type Assignment, isOldestExpired, type LagSample, type LagTrend, measureTrend } from "./lag-trend.ts";

/** The interval between retained samples. The newest sample is always current. */
const SAMPLE_MS = 5_000;
/** The limit on sampled partitions over all groups. Others are measured from their current sample only. */
const PARTITIONS_MAX = 20_000;

interface Series {
  /** Offsets of a topic that was deleted and created again cannot be compared with those of its predecessor. */
  readonly topicId: string;
  readonly samples: LagSample[];
}

/** The last minute of lag samples for each group and partition. */
export class LagSamples {
  readonly #byKey = new Map<string, Series>();

  /** Adds a sample, and measures the partition's trend. */
  measure(key: string, now: LagSample, assignment: Assignment, topicId = ""): LagTrend {
    let series = this.#byKey.get(key);
    if (series === undefined && this.#byKey.size >= PARTITIONS_MAX) return measureTrend([now], assignment);
    // An offset that was deleted, alone or with its topic, has not moved backwards.
    const isDeleted = now.committed < 0 && (series?.samples.at(-1)?.committed ?? -1) >= 0;
    if (series?.topicId !== topicId || isDeleted) this.#byKey.set(key, (series = { topicId, samples: [] }));
    const { samples } = series;
    const last = samples.at(-1);
    const before = samples.at(-2);
    // Within an interval, the newest sample replaces the last one, unless that would hide a rewind.
    const replaces = last !== undefined && before !== undefined && now.atMs - before.atMs < SAMPLE_MS;
    if (replaces && now.committed >= last.committed) samples.pop();
    samples.push({ ...now, isUnassigned: assignment === "unassigned" });
    while (isOldestExpired(samples, assignment)) samples.shift();
    return measureTrend(samples, assignment);
  }

  /** Gives an unsampled partition the offset from which it was rewound. */
  startAt(key: string, sample: LagSample, topicId: string): void {
    if (!this.#byKey.has(key) && this.#byKey.size < PARTITIONS_MAX)
      this.#byKey.set(key, { topicId, samples: [sample] });
  }

  /** Makes the next sample of a partition its first. */
  restart(key: string): void {
    this.#byKey.get(key)?.samples.splice(0);
  }

  forgetGroups(ids: ReadonlySet<string>): void {
    for (const key of this.#byKey.keys()) if (ids.has(groupOfPartitionKey(key))) this.#byKey.delete(key);
  }

  retainOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#byKey.keys()) if (!keys.has(key)) this.#byKey.delete(key);
  }
}
