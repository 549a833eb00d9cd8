import type { LabClient } from "@vitrine/api";
import type { LabSample } from "./lab-runner.ts";

/** A client's activity between two samples, as fractions of the maximum across all clients. */
export interface ActivitySample {
  readonly atMs: number;
  /** Progress: records acknowledged, consumed, or sent with acks=0. */
  readonly good: number;
  /** Failures: rejected, unacknowledged or reprocessed records, evictions and stall time. */
  readonly bad: number;
}

const goodOf = ({ counts }: LabClient): number => counts.acknowledged ?? counts.read ?? counts.sent ?? 0;

const badOf = ({ counts }: LabClient): number =>
  (counts.refused ?? 0) +
  (counts.unanswered ?? 0) +
  (counts.read_again ?? 0) +
  (counts.thrown_out ?? 0) +
  (counts.standstill_ms ?? 0);

export interface ClientActivity {
  readonly name: string;
  readonly activity: readonly ActivitySample[];
}

/** Each client's progress and failures per interval, in order of appearance and on a common scale. */
export function activityOf(samples: readonly LabSample[]): readonly ClientActivity[] {
  const names = [...new Set(samples.flatMap(({ clients }) => clients.map(({ name }) => name)))];
  const rows = names.map((name) => {
    const seen = samples.flatMap(({ atMs, clients }) => {
      const client = clients.find((one) => one.name === name);
      return client === undefined ? [] : [{ atMs, good: goodOf(client), bad: badOf(client) }];
    });
    const activity = seen.slice(1).map(({ atMs, good, bad }, at) => ({
      atMs,
      good: Math.max(0, good - seen[at]!.good),
      bad: Math.max(0, bad - seen[at]!.bad),
    }));
    return { name, activity };
  });
  const max = (of: "good" | "bad") =>
    Math.max(1, ...rows.flatMap(({ activity }) => activity.map((sample) => sample[of])));
  const [goodMost, badMost] = [max("good"), max("bad")];
  return rows.map(({ name, activity }) => ({
    name,
    activity: activity.map(({ atMs, good, bad }) => ({ atMs, good: good / goodMost, bad: bad / badMost })),
  }));
}

/** The time of the last client activity. After it, the scenario only waits for the cluster to recover. */
export function lastActivityMs(rows: readonly ClientActivity[]): number {
  return Math.max(
    0,
    ...rows.flatMap(({ activity }) => activity.filter(({ good, bad }) => good + bad > 0).map(({ atMs }) => atMs)),
  );
}
