/**
 * A group's health status on one partition, based on how the committed and end offsets moved in the last minute (V1 to
 * V6). Most consumers commit every five seconds, so a healthy consumer's lag is a sawtooth. The status therefore
 * depends on averages and on how long ago the end offset was at the group's current position.
 */
import type { GroupStatus } from "./health-status.ts";

export interface LagSample {
  readonly atMs: number;
  /** -1 if no offset is committed. */
  readonly committed: number;
  readonly lag: number;
  /** The partition had no member, so a commit after this came from a standalone consumer or a reset. */
  readonly isUnassigned?: boolean;
}

/** The period of samples that a health status is based on. */
export const HEALTH_WINDOW_MS = 60_000;
/** Covers two commits at the longest default interval, which is Kafka Connect's. */
const HEALTH_WINDOW_MAX_MS = 150_000;
/** The minimum span of samples needed to detect a trend. */
const TREND_SPAN_MS_MIN = 10_000;
/** A commit this recent indicates an active consumer. It is twice the default auto-commit interval. */
export const COMMITTING_MS = 10_000;
/** A consumer at most this far behind the end is caught up. It is three times the default auto-commit interval. */
const CAUGHT_UP_MS = 15_000;
/** The default auto-commit interval, plus the delay until a commit is reported. */
const SAWTOOTH_MS = 6_000;
/** A consumer is stalled after this long without a commit, or twice its observed commit interval if that is longer. */
const STALLED_MS = 30_000;

/** Whether a partition is assigned to a member, unassigned, or being reassigned. */
export type PartitionReader = "member" | "unassigned" | "changing";

export interface PartitionHealth {
  readonly verdict: GroupStatus;
  /** Records committed per second over the window. */
  readonly rate: number;
  /** Change in lag per second, between the averages of the window's two halves. Negative if the lag is shrinking. */
  readonly lagRate: number;
  /** It makes no progress while the group drains others. It may be waiting for its turn, or be paused. */
  readonly isWaiting?: boolean;
  /** It counts as caught up only because its offset rarely moves. */
  readonly isLate?: boolean;
}

/** `samples` are ordered oldest first, and the last one is current. */
export function evaluatePartition(samples: readonly LagSample[], reader: PartitionReader): PartitionHealth {
  const whole = evaluateSamples(samples, reader);
  if (!["growing", "behind", "draining"].includes(whole.verdict)) return whole;
  // After a burst or a pause, the samples before the highest lag say nothing about the time remaining.
  const peak = samples.reduce((most, { lag }, at) => (lag >= samples[most]!.lag ? at : most), 0);
  const sincePeak = samples.slice(peak);
  if (peak === 0 || commitsIn(sincePeak).count < 2) return whole;
  const recent = evaluateSamples(sincePeak, reader);
  return recent.verdict === "draining" ? { ...recent, rate: whole.rate } : whole;
}

/** Whether the oldest sample is no longer needed. A member that commits rarely needs more than the usual window. */
export function isOldestExpired(samples: readonly LagSample[], reader: PartitionReader): boolean {
  const ageMs = samples.length > 2 ? samples.at(-1)!.atMs - samples[1]!.atMs : 0;
  if (ageMs < HEALTH_WINDOW_MS) return false;
  if (reader !== "member" || ageMs >= HEALTH_WINDOW_MAX_MS || samples[1]!.lag + samples[0]!.lag === 0) return true;
  return commitsIn(samples.slice(1)).count >= 2 || commitsIn(samples).hasRewound;
}

function evaluateSamples(samples: readonly LagSample[], reader: PartitionReader): PartitionHealth {
  const first = samples[0];
  const last = samples.at(-1);
  if (first === undefined || last === undefined) return { verdict: "unknown", rate: 0, lagRate: 0 };
  const spanMs = last.atMs - first.atMs;
  // A new group's starting offset is unknown, so its rate is measured from its first commit. A rewind would cancel the
  // progress that follows it, so the rate starts again there.
  const rewound = samples.findLast(({ committed }, at) => committed < (samples[at - 1]?.committed ?? -1));
  const start = rewound ?? samples.find(({ committed }) => committed >= 0) ?? last;
  const measuredMs = last.atMs - start.atMs;
  const rate = measuredMs <= 0 ? 0 : Math.max(0, ((last.committed - start.committed) * 1_000) / measuredMs);
  const trend = trendOf(samples);
  const commits = commitsIn(samples);
  const isRead = reader !== "unassigned" || isCommitting(commits, last.atMs);
  const verdict = statusOf(samples, { first, last, spanMs, reader, isRead, commits, trend });
  const isLate = verdict === "caught_up" && last.lag > 0 && behindMs(samples, last) > CAUGHT_UP_MS;
  return { verdict, rate: isRead ? rate : 0, lagRate: trend.perSecond, ...(isLate && { isLate }) };
}

interface Trend {
  /** The average lag in the newer half of the window minus that in the older half. */
  readonly change: number;
  readonly perSecond: number;
}

interface Window {
  readonly first: LagSample;
  readonly last: LagSample;
  readonly spanMs: number;
  readonly reader: PartitionReader;
  /** Whether a member, or a standalone consumer that commits offsets, reads the partition. */
  readonly isRead: boolean;
  readonly commits: Commits;
  readonly trend: Trend;
}

function statusOf(
  samples: readonly LagSample[],
  { first, last, spanMs, reader, isRead, commits, trend }: Window,
): GroupStatus {
  // A group that has caught up again, or was then reset to the end, has nothing left to repeat.
  if (commits.hasRewound && last.lag > 0) return "rewound";
  if (last.lag === 0) return isRead && reader !== "changing" ? "caught_up" : "idle";
  if (reader === "changing") return "rebalancing";
  if (!isRead) return "stopped";
  // However rare the commits are, one that leaves over a minute of records unread is not keeping up.
  const limitMs = Math.min(2 * commits.intervalMs, last.atMs - (commits.lastMs ?? 0) + HEALTH_WINDOW_MS + SAWTOOTH_MS);
  const isRecent = behindMs(samples, last) <= Math.max(CAUGHT_UP_MS, limitMs);
  if (isRecent && !isLosingGround(samples)) return "caught_up";
  if (spanMs < TREND_SPAN_MS_MIN) return "unknown";
  if (last.atMs - (commits.lastMs ?? first.atMs) >= Math.max(STALLED_MS, 2 * commits.intervalMs)) return "stalled";
  if (commits.lastMs === null) return first.lag === 0 ? "caught_up" : "unknown";
  // The sawtooth's amplitude is the inflow between two commits. It can skew either average by up to half of that.
  const inflow = (last.committed + last.lag - Math.max(0, first.committed) - first.lag) / spanMs;
  const tolerance = (inflow * Math.max(commits.intervalMs, CAUGHT_UP_MS / 3)) / 2;
  if (Math.abs(trend.change) <= tolerance) return "behind";
  return trend.change < 0 ? "draining" : "growing";
}

/** Detects a standalone consumer. Two commits are required, because a single one may be an offset reset. */
function isCommitting({ advances, lastMs }: Commits, nowMs: number): boolean {
  return advances > 1 && lastMs !== null && nowMs - lastMs <= COMMITTING_MS;
}

interface Commits {
  readonly count: number;
  /** The commits since the last rewind, and since the partition lost its member. */
  readonly advances: number;
  /** When the last commit was observed, or null if there was none. */
  readonly lastMs: number | null;
  /** The longest interval between two commits. */
  readonly intervalMs: number;
  readonly hasRewound: boolean;
}

function commitsIn(samples: readonly LagSample[]): Commits {
  let count = 0;
  let advances = 0;
  let wasUnassigned = false;
  let lastMs: number | null = null;
  let intervalMs = 0;
  let hasRewound = false;
  for (let i = 1; i < samples.length; i++) {
    const { atMs, committed } = samples[i]!;
    const { committed: before, isUnassigned = false } = samples[i - 1]!;
    if (committed === before) continue;
    if (committed < before) hasRewound = true;
    if (lastMs !== null) intervalMs = Math.max(intervalMs, atMs - lastMs);
    lastMs = atMs;
    count++;
    if (isUnassigned && !wasUnassigned) advances = 0;
    advances = committed < before ? 0 : advances + 1;
    wasUnassigned = isUnassigned;
  }
  return { count, advances, lastMs, intervalMs, hasRewound };
}

/** How long ago the end offset was at the current committed offset. Infinity if that was before the window. */
function behindMs(samples: readonly LagSample[], { atMs, committed }: LagSample): number {
  const reached = samples.findLast((sample) => Math.max(0, sample.committed) + sample.lag <= committed);
  return reached === undefined ? Infinity : atMs - reached.atMs;
}

/** Whether the lag has risen from commit to commit, at least twice, and by the full height of a sawtooth. */
function isLosingGround(samples: readonly LagSample[]): boolean {
  const commits = samples.filter(({ committed }, at) => committed !== samples[at - 1]?.committed);
  let [steps, rise, amplitude] = [0, 0, 0];
  for (let i = commits.length - 1; i > 0; i--) {
    const [before, after] = [commits[i - 1]!, commits[i]!];
    // The current sample may follow the previous one too closely to show a rise.
    if (after.lag <= before.lag && after !== samples.at(-1)) break;
    const inflow = after.committed + after.lag - Math.max(0, before.committed) - before.lag;
    const stepMs = Math.max(SAWTOOTH_MS / 1.5, after.atMs - before.atMs);
    amplitude = Math.max(amplitude, inflow * Math.max(1, SAWTOOTH_MS / stepMs));
    rise += after.lag - before.lag;
    steps++;
  }
  return steps >= 2 && rise >= amplitude;
}

function trendOf(samples: readonly LagSample[]): Trend {
  const [first, last] = [samples[0]!, samples.at(-1)!];
  const middleMs = (first.atMs + last.atMs) / 2;
  const older = average(samples.filter(({ atMs }) => atMs < middleMs));
  const newer = average(samples.filter(({ atMs }) => atMs >= middleMs));
  const change = newer.lag - older.lag;
  return newer.atMs > older.atMs
    ? { change, perSecond: (change * 1_000) / (newer.atMs - older.atMs) }
    : { change: 0, perSecond: 0 };
}

function average(samples: readonly LagSample[]): Pick<LagSample, "atMs" | "lag"> {
  const of = (value: (sample: LagSample) => number) =>
    samples.reduce((sum, sample) => sum + value(sample), 0) / Math.max(1, samples.length);
  return { atMs: of(({ atMs }) => atMs), lag: of(({ lag }) => lag) };
}
