/**
 * Measures how a group's committed offset and lag moved on one partition in the last minute (PB115). It judges nothing.
 * Most consumers commit every five seconds, so a healthy consumer's lag is a sawtooth. The pace therefore depends on
 * averages, and on how long ago the end offset was at the group's current position.
 */

export interface LagSample {
  readonly atMs: number;
  /** -1 if no offset is committed. */
  readonly committed: number;
  readonly lag: number;
  /** The partition had no member, so a commit after this came from a standalone consumer or a reset. */
  readonly isUnassigned?: boolean;
}

const WINDOW_MS = 60_000;
/** Covers two commits at the longest default interval, which is Kafka Connect's. */
const WINDOW_MAX_MS = 150_000;
/** The minimum span of samples needed to detect a trend. */
const TREND_SPAN_MS_MIN = 10_000;
/** A commit this recent indicates an active consumer. It is twice the default auto-commit interval. */
const COMMITTING_MS = 10_000;
/** A consumer at most this far behind the end is caught up. It is three times the default auto-commit interval. */
const CAUGHT_UP_MS = 15_000;
/** The default auto-commit interval, plus the delay until a commit is reported. */
const SAWTOOTH_MS = 6_000;
/** After this long without a commit, or twice the commit interval if that is longer, the averages are out of date. */
const OUTDATED_MS = 30_000;

/** Whether a partition is assigned to a member, unassigned, or being reassigned. */
export type Assignment = "member" | "unassigned" | "changing";

/**
 * current: only recent records wait. late: older ones do, but only because the commits are rare. shrinking, steady: it
 * is further behind, and its lag falls or does not. unknown: it has no reader or recent commits, or was rewound.
 */
type Pace = "current" | "late" | "shrinking" | "steady" | "unknown";

export interface LagTrend {
  /** standalone: it is unassigned, but commits continue. */
  readonly reader: "member" | "standalone" | "changing" | "none";
  readonly pace: Pace;
  readonly hasRewound: boolean;
  /** Records committed per second over the window. */
  readonly rate: number;
  /** Change in lag per second, between the averages of the window's two halves. Negative if the lag is shrinking. */
  readonly lagRate: number;
}

/** Of a partition that cannot be sampled. */
export function noTrend(assignment: Assignment): LagTrend {
  const reader = assignment === "unassigned" ? "none" : assignment;
  return { reader, pace: "unknown", hasRewound: false, rate: 0, lagRate: 0 };
}

/** `samples` are ordered oldest first, and the last one is current. There is at least one. */
export function measureTrend(samples: readonly LagSample[], assignment: Assignment): LagTrend {
  const whole = measure(samples, assignment);
  if (whole.pace !== "shrinking" && whole.pace !== "steady") return whole;
  // After a burst or a pause, the samples before the highest lag say nothing about the time remaining.
  const peak = samples.reduce((most, { lag }, at) => (lag >= samples[most]!.lag ? at : most), 0);
  const sincePeak = samples.slice(peak);
  if (peak === 0 || commitsIn(sincePeak).count < 2) return whole;
  const recent = measure(sincePeak, assignment);
  return recent.pace === "shrinking" ? { ...recent, rate: whole.rate } : whole;
}

/** Whether the oldest sample is no longer needed. A member that commits rarely needs more than the usual window. */
export function isOldestExpired(samples: readonly LagSample[], assignment: Assignment): boolean {
  const ageMs = samples.length > 2 ? samples.at(-1)!.atMs - samples[1]!.atMs : 0;
  if (ageMs < WINDOW_MS) return false;
  if (assignment !== "member" || ageMs >= WINDOW_MAX_MS || samples[1]!.lag + samples[0]!.lag === 0) return true;
  return commitsIn(samples.slice(1)).count >= 2 || commitsIn(samples).hasRewound;
}

function measure(samples: readonly LagSample[], assignment: Assignment): LagTrend {
  const commits = commitsIn(samples);
  const { hasRewound } = commits;
  const last = samples.at(-1)!;
  const reader = assignment !== "unassigned" ? assignment : isCommitting(commits, last.atMs) ? "standalone" : "none";
  const slope = slopeOf(samples);
  // A group that has caught up again, or was then reset to the end, has nothing left to repeat.
  const hasPace = (reader === "member" || reader === "standalone") && (!hasRewound || last.lag === 0);
  const pace = hasPace ? paceOf(samples, commits, slope) : "unknown";
  return { reader, pace, hasRewound, rate: reader === "none" ? 0 : rateOf(samples), lagRate: slope.perSecond };
}

/**
 * A new group's starting offset is unknown, so its rate is measured from its first commit. A rewind would cancel the
 * progress that follows it, so the rate starts again there.
 */
function rateOf(samples: readonly LagSample[]): number {
  const last = samples.at(-1)!;
  const rewound = samples.findLast(({ committed }, at) => committed < (samples[at - 1]?.committed ?? -1));
  const start = rewound ?? samples.find(({ committed }) => committed >= 0) ?? last;
  const measuredMs = last.atMs - start.atMs;
  return measuredMs <= 0 ? 0 : Math.max(0, ((last.committed - start.committed) * 1_000) / measuredMs);
}

function paceOf(samples: readonly LagSample[], { lastMs, intervalMs }: Commits, slope: Slope): Pace {
  const [first, last] = [samples[0]!, samples.at(-1)!];
  if (last.lag === 0) return "current";
  const waitedMs = behindMs(samples, last);
  // However rare the commits are, one that leaves over a minute of records unread is not keeping up.
  const limitMs = Math.min(2 * intervalMs, last.atMs - (lastMs ?? 0) + WINDOW_MS + SAWTOOTH_MS);
  if (waitedMs <= Math.max(CAUGHT_UP_MS, limitMs) && !isLosingGround(samples))
    return waitedMs <= CAUGHT_UP_MS ? "current" : "late";
  const spanMs = last.atMs - first.atMs;
  const hasRecentCommit = lastMs !== null && last.atMs - lastMs < Math.max(OUTDATED_MS, 2 * intervalMs);
  if (spanMs < TREND_SPAN_MS_MIN || !hasRecentCommit) return "unknown";
  // The sawtooth's amplitude is the inflow between two commits. It can skew either average by up to half of that.
  const inflow = (last.committed + last.lag - Math.max(0, first.committed) - first.lag) / spanMs;
  const tolerance = (inflow * Math.max(intervalMs, CAUGHT_UP_MS / 3)) / 2;
  return slope.change < -Math.max(0, tolerance) ? "shrinking" : "steady";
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

interface Slope {
  /** The average lag in the newer half of the window minus that in the older half. */
  readonly change: number;
  readonly perSecond: number;
}

function slopeOf(samples: readonly LagSample[]): Slope {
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
