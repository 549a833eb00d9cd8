import type { LabClient } from "@vitrine/api";
import type { LabMoment } from "./lab-player.ts";

/** A client's activity between two samples, as fractions of the maximum across all clients. */
export interface Beat {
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

export interface ClientBeatsRow {
  readonly name: string;
  readonly beats: readonly Beat[];
}

/** Each client's progress and failures per interval, in order of appearance and on a common scale. */
export function beatsOf(moments: readonly LabMoment[]): readonly ClientBeatsRow[] {
  const names = [...new Set(moments.flatMap(({ clients }) => clients.map(({ name }) => name)))];
  const rows = names.map((name) => {
    const seen = moments.flatMap(({ atMs, clients }) => {
      const client = clients.find((one) => one.name === name);
      return client === undefined ? [] : [{ atMs, good: goodOf(client), bad: badOf(client) }];
    });
    const beats = seen.slice(1).map(({ atMs, good, bad }, at) => ({
      atMs,
      good: Math.max(0, good - seen[at]!.good),
      bad: Math.max(0, bad - seen[at]!.bad),
    }));
    return { name, beats };
  });
  const most = (of: "good" | "bad") => Math.max(1, ...rows.flatMap(({ beats }) => beats.map((beat) => beat[of])));
  const [goodMost, badMost] = [most("good"), most("bad")];
  return rows.map(({ name, beats }) => ({
    name,
    beats: beats.map(({ atMs, good, bad }) => ({ atMs, good: good / goodMost, bad: bad / badMost })),
  }));
}

/** The time of the last client activity. After it, the scenario only waits for the cluster to recover. */
export function lastBeatMs(rows: readonly ClientBeatsRow[]): number {
  return Math.max(
    0,
    ...rows.flatMap(({ beats }) => beats.filter(({ good, bad }) => good + bad > 0).map(({ atMs }) => atMs)),
  );
}
