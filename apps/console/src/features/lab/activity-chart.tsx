import { useMemo } from "react";
import { activityOf, lastActivityMs } from "./activity.ts";
import type { ActivitySample } from "./activity.ts";
import type { LabSample, LabStep } from "./lab-runner.ts";

/** The minimum length of the time axis while a scenario runs. */
const shortestMs = 8_000;
const height = 34;
const middle = 22;
const width = 1_000;

/**
 * Each client's progress (upward) and failures (downward) over time. Vertical lines mark the scenario's steps. It is
 * hidden from screen readers, because the results table has the totals.
 */
export function ActivityChart({
  samples,
  steps,
  isFinished,
}: {
  samples: readonly LabSample[];
  steps: readonly LabStep[];
  isFinished: boolean;
}) {
  const clients = useMemo(() => activityOf(samples), [samples]);
  const untilMs = isFinished ? lastActivityMs(clients) + 500 : Math.max(shortestMs, samples.at(-1)?.atMs ?? 0);
  const x = (atMs: number) => (atMs / untilMs) * width;
  return (
    <div aria-hidden className="flex flex-col gap-2" data-testid="lab-beats">
      {clients.map(({ name, activity }) => (
        <div key={name} className="grid grid-cols-1 items-center gap-x-3 sm:grid-cols-[11rem_minmax(0,1fr)]">
          <span className="truncate text-xs font-medium text-ink-2">{name}</span>
          <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" className="h-9 w-full rounded bg-hover">
            {steps.map(({ atMs }, at) => (
              <line
                key={at}
                x1={x(atMs)}
                x2={x(atMs)}
                y1={0}
                y2={height}
                stroke="var(--line-strong)"
                strokeWidth={1.5}
              />
            ))}
            <path d={barsPath(activity, x, "good")} fill="var(--g-blue)" />
            <path d={barsPath(activity, x, "bad")} fill="var(--g-red)" />
          </svg>
        </div>
      ))}
      <p className="text-xs text-ink-3">
        Blue, upward: progress. Red, downward: rejected, unacknowledged, repeated or stalled. No bar: waiting. Vertical
        lines mark the steps below.
      </p>
    </div>
  );
}

/** One path for all bars of a kind: a long scenario has hundreds. */
function barsPath(activity: readonly ActivitySample[], x: (atMs: number) => number, kind: "good" | "bad"): string {
  const room = kind === "good" ? middle - 2 : height - middle - 2;
  return activity
    .flatMap((sample, at) => {
      const share = sample[kind];
      if (share === 0) return [];
      const from = x(activity[at - 1]?.atMs ?? sample.atMs - 250);
      const to = x(sample.atMs);
      const size = Math.max(2, share * room);
      const top = kind === "good" ? middle - size : middle + 1;
      return [`M${from.toFixed(1)} ${top.toFixed(1)}H${(to - 0.8).toFixed(1)}v${size.toFixed(1)}H${from.toFixed(1)}z`];
    })
    .join("");
}
