/** Converts the gateway's stored metrics to chart samples. A missing step becomes a gap in the line. */
import type { HistoryStep, LiveEvent } from "@vitrine/api";
import { topicOf } from "@vitrine/api";
import type { ChartMark, ChartSpec, Sample } from "../../ui/charts/time-chart.tsx";
import { isHidden } from "../topics/hidden-topics.ts";

/** The response of the `/metrics` routes of the cluster, topics and groups. */
export interface MetricHistory<Name extends string> {
  readonly step_ms: number;
  readonly data: readonly Sample<Name>[];
}

/**
 * One sample per step from `fromMs` to now, with nulls for missing steps. If the last stored sample is recent, the
 * series ends there.
 */
export function withGaps<Name extends string>(
  { step_ms: stepMs, data }: MetricHistory<Name>,
  names: readonly Name[],
  { fromMs, nowMs }: { readonly fromMs: number; readonly nowMs: number },
): readonly Sample<Name>[] {
  const known = new Map(data.map((sample) => [sample.ts, sample]));
  const thisStep = Math.floor(nowMs / stepMs) * stepMs;
  const last = data.at(-1)?.ts ?? 0;
  // The current step is not stored yet, and the previous one may still be pending.
  const end = thisStep - last <= 2 * stepMs ? last : thisStep;
  const gap = Object.fromEntries(names.map((name) => [name, null]));
  const samples: Sample<Name>[] = [];
  for (let ts = Math.ceil(fromMs / stepMs) * stepMs; ts <= end; ts += stepMs)
    samples.push(known.get(ts) ?? ({ ...gap, ts } as Sample<Name>));
  return samples;
}

/** Omits the charts that have a `hiddenBelow` which no sample reaches. */
export function chartsWithData<Name extends string>(
  charts: readonly ChartSpec<Name>[],
  samples: readonly Sample<Name>[],
): readonly ChartSpec<Name>[] {
  return charts.filter(
    ({ hiddenBelow, series }) =>
      hiddenBelow === undefined ||
      samples.some((sample) => series.some(({ name }) => (sample[name] ?? 0) >= hiddenBelow)),
  );
}

const marksMax = 60;

/** Event markers since `fromMs`, at most one per minute, for one topic or the whole cluster. */
export function marksOf(steps: readonly HistoryStep[], fromMs: number, topic: string | null): readonly ChartMark[] {
  const marks = new Map<number, ChartMark>();
  for (const { at, ts, events } of steps) {
    if (ts < fromMs) continue;
    const relevant = events.filter(({ e }) => isRelevant(e, topic));
    if (relevant.length === 0) continue;
    const minute = Math.floor(ts / 60_000);
    const before = marks.get(minute);
    const text = [...(before === undefined ? [] : [before.text]), ...relevant.map((event) => event.text)]
      .slice(0, 4)
      .join("\n");
    const fenced = relevant.flatMap(({ e }) => (e.type === "broker" && e.change === "fenced" ? e.broker : []));
    const label = fenced.length === 0 ? before?.label : `Broker ${fenced.join(", ")} fenced`;
    marks.set(minute, { ts, at, text, ...(label !== undefined && { label, isFailure: true }) });
  }
  return [...marks.values()].slice(-marksMax);
}

function isRelevant(e: LiveEvent, topic: string | null): boolean {
  if (e.type === "broker" || e.type === "controller") return true;
  return topic === null ? e.type === "admin" && !isHidden(e.topic) : topicOf(e) === topic && e.type !== "isr";
}
