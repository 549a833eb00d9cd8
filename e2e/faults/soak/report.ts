/** Summarizes the samples of a soak: memory over time, and each figure's growth in the second half of the run. */
import type { Figure, FigureSpec, Sample } from "./processes.ts";
import { mean, type Slope, slopeOf, timeForMs, type Verdict, classifyGrowth, withoutSpikes } from "./slope.ts";

const MINUTE_MS = 60_000;
const INTERVALS = 12;

/** One sample of every process. */
export interface Round {
  /** Since the load started. */
  readonly atMs: number;
  /** Records written since the load started. */
  readonly written: number;
  readonly samples: Readonly<Record<string, Sample>>;
}

interface Interval {
  readonly untilMinute: number;
  /** Shows that a plateau is not the result of a stalled load. */
  readonly recordsPerSecond: number;
  /** Means in MiB, by process. */
  readonly processes: Readonly<Record<string, Pick<Sample, "memory" | "resident">>>;
}

/** One figure of one process in the second half of the run. */
interface Growth {
  readonly process: string;
  readonly figure: Figure;
  readonly unit: string;
  readonly last: number;
  readonly min: number;
  readonly max: number;
  readonly slope: Slope | null;
  readonly verdict: Verdict | null;
  /** If inconclusive, the estimated duration of a conclusive run. */
  readonly neededMinutes: number | null;
}

export interface Report {
  readonly minutes: number;
  readonly verdict: Verdict;
  readonly timeline: readonly Interval[];
  readonly figures: readonly Growth[];
}

export function reportOf(rounds: readonly Round[], figures: readonly FigureSpec[]): Report {
  const durationMs = rounds.at(-1)?.atMs ?? 0;
  const names = Object.keys(rounds[0]?.samples ?? {});
  const secondHalf = rounds.filter(({ atMs }) => atMs >= durationMs / 2);
  const growths = names.flatMap((name) => figures.map((figure) => growthOf(secondHalf, name, figure)));
  const verdicts = new Set(growths.map(({ verdict }) => verdict));
  const isConclusive = rounds.length > 0 && !verdicts.has("inconclusive");
  return {
    minutes: durationMs / MINUTE_MS,
    verdict: verdicts.has("grows") ? "grows" : isConclusive ? "levels off" : "inconclusive",
    timeline: timelineOf(rounds, names, durationMs),
    figures: growths,
  };
}

export function textOf({ minutes, timeline, figures }: Report): string {
  const names = Object.keys(timeline[0]?.processes ?? {});
  const row = (cells: readonly string[]) => cells.map((cell) => cell.padStart(15)).join("");
  return [
    "Mean memory in MiB: anonymous (resident, including file pages)",
    row(["until minute", "records/s", ...names]),
    ...timeline.map(({ untilMinute, recordsPerSecond, processes }) =>
      row([
        untilMinute.toFixed(1),
        recordsPerSecond.toFixed(0),
        ...Object.values(processes).map(({ memory, resident }) => `${memory.toFixed(1)} (${resident.toFixed(0)})`),
      ]),
    ),
    "",
    `Minutes ${(minutes / 2).toFixed(1)} to ${minutes.toFixed(1)}: range, and growth with its 95% confidence interval`,
    ...figures.map(lineOf),
  ].join("\n");
}

function growthOf(rounds: readonly Round[], process: string, { name, unit, perHourMax }: FigureSpec): Growth {
  const points = rounds.map(({ atMs, samples }) => ({ atMs, value: samples[process]![name] }));
  const values = points.map(({ value }) => value);
  const slope = slopeOf(unit === "" ? withoutSpikes(points) : points);
  const verdict = perHourMax === null ? null : classifyGrowth(slope, perHourMax);
  // The estimate for the whole run, because the measured part is always half of it.
  const neededMinutes =
    verdict === "inconclusive" && slope !== null && perHourMax !== null
      ? Math.ceil(timeForMs(points.at(-1)!.atMs, slope, perHourMax / 2) / MINUTE_MS)
      : null;
  const [min, max] = [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
  return { process, figure: name, unit, last: values.at(-1)!, min, max, slope, verdict, neededMinutes };
}

function timelineOf(rounds: readonly Round[], names: readonly string[], durationMs: number): Interval[] {
  const intervals = Map.groupBy(rounds, ({ atMs }) => Math.max(1, Math.ceil((atMs / durationMs) * INTERVALS)));
  let previous = { atMs: 0, written: 0 };
  return Array.from(intervals.values(), (interval) => {
    const last = interval.at(-1)!;
    const recordsPerSecond = ((last.written - previous.written) * 1000) / Math.max(1, last.atMs - previous.atMs);
    previous = last;
    const meanOf = (name: string, figure: Figure) => mean(interval.map(({ samples }) => samples[name]![figure]));
    const processes = Object.fromEntries(
      names.map((name) => [name, { memory: meanOf(name, "memory"), resident: meanOf(name, "resident") }]),
    );
    return { untilMinute: last.atMs / MINUTE_MS, recordsPerSecond, processes };
  });
}

function lineOf({ process, figure, unit, min, max, slope, verdict, neededMinutes }: Growth): string {
  const range = `${min.toFixed(0).padStart(5)} to ${max.toFixed(0).padStart(4)} ${unit.padEnd(4)}`;
  const growth =
    slope === null
      ? "?"
      : `${slope.perHour < 0 ? "" : "+"}${slope.perHour.toFixed(1)} ± ${slope.plusMinus.toFixed(1)} per hour`;
  const needed = neededMinutes === null ? "" : `; at this noise level, a result needs ${neededMinutes} minutes`;
  return `${process.padEnd(9)} ${figure.padEnd(8)} ${range} ${growth.padEnd(28)}${verdict ?? ""}${needed}`.trimEnd();
}
