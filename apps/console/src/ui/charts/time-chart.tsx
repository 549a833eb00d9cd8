import { Table2, TrendingUp } from "lucide-react";
import type { ReactNode } from "react";
import { memo, useState } from "react";
import {
  Area,
  CartesianGrid,
  ComposedChart,
  Line,
  ReferenceLine,
  ResponsiveContainer,
  Tooltip,
  XAxis,
  YAxis,
} from "recharts";
import { formatTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Button } from "../button.tsx";
import { secondTicks, secondTickText } from "./second-ticks.ts";
import { summary } from "./series-summary.ts";
import { TOOLTIP_STYLE } from "./tooltip-style.ts";

/** The values of all series at one time. Null leaves a gap in the line. */
export type Sample<Name extends string> = { readonly ts: number } & { readonly [N in Name]: number | null };

interface Series<Name extends string> {
  readonly name: Name;
  readonly label: string;
  readonly colour: string;
  /** Lines differ by dash as well as by colour. */
  readonly dash?: string;
}

export interface ChartSpec<Name extends string> {
  readonly title: string;
  readonly testId: string;
  readonly series: readonly Series<Name>[];
  readonly format: (value: number) => string;
  readonly integer?: boolean;
  /** The values are seconds. */
  readonly seconds?: boolean;
  /** Minutes from the left edge to now. */
  readonly minutes: number;
  /** The chart is shown only if a value reaches this. */
  readonly hiddenBelow?: number;
}

/** An event marker. */
export interface ChartMark {
  readonly ts: number;
  /** Its metadata log offset, if it opens a historical view. */
  readonly at?: number;
  /** A few words, shown above the marker if there is room. */
  readonly label?: string;
  readonly isFailure?: boolean;
  readonly text: string;
}

interface TimeChartProps<Name extends string> {
  chart: ChartSpec<Name>;
  /** Oldest first. */
  samples: readonly Sample<Name>[];
  marks?: readonly ChartMark[];
  onMark?: (mark: ChartMark) => void;
  /** The time of a historical view. */
  shownMs?: number | null;
  /** The time at the right edge; defaults to that of the last sample. */
  endMs?: number;
}

/** A line chart without animation, with a table view and a summary for screen readers. */
export const TimeChart = memo(function TimeChart<Name extends string>({
  chart,
  samples,
  marks: allMarks = [],
  onMark,
  shownMs = null,
  endMs,
}: TimeChartProps<Name>) {
  const [asTable, setAsTable] = useState(false);
  const zone = usePreference("zone");
  const now = samples.at(-1);
  const end = endMs ?? now?.ts ?? 0;
  const current = shownMs === null ? now : samples.findLast(({ ts }) => ts <= shownMs);
  const spanMs = chart.minutes * 60_000;
  const marks = allMarks.filter(({ ts }) => ts >= end - spanMs && ts <= end);
  const labelled = labelledMarks(marks, spanMs);
  const ticks = valueTicks(chart, maxOf(chart, samples));
  const description = chart.series
    .map(
      ({ name, label }) =>
        `${label} ${summary(
          samples.flatMap((sample) => sample[name] ?? []),
          chart.format,
        )}`,
    )
    .join("; ");
  return (
    <section className="panel relative min-w-0" data-testid={chart.testId} aria-label={chart.title}>
      <header className="flex min-h-10 flex-wrap items-center gap-x-3 gap-y-1 pt-2 pr-10 pl-4">
        <h2 className="panel-title">{chart.title}</h2>
        <ul className="flex flex-wrap gap-x-3">
          {chart.series.map((series) => (
            <li key={series.name} className="flex items-center gap-1.5 text-xs text-ink-2">
              <svg aria-hidden width="16" height="8">
                <line
                  x1="0"
                  x2="16"
                  y1="4"
                  y2="4"
                  stroke={series.colour}
                  strokeWidth="2.5"
                  strokeDasharray={series.dash}
                />
              </svg>
              {series.label}
              <span className="live-value font-medium text-ink num">{valueText(chart, current?.[series.name])}</span>
            </li>
          ))}
        </ul>
        <Button
          tone="ghost"
          size="small"
          className="absolute top-2.5 right-3"
          aria-pressed={asTable}
          aria-label={asTable ? `Show ${chart.title} as a chart` : `Show ${chart.title} as a table`}
          icon={asTable ? <TrendingUp aria-hidden size={14} /> : <Table2 aria-hidden size={14} />}
          onClick={() => setAsTable(!asTable)}
        />
      </header>
      <p className="sr-only">{`Last ${spanText(chart.minutes)}: ${description}.`}</p>
      <div className="h-[180px] px-2 pb-2">
        {asTable ? (
          <SampleTable chart={chart} samples={samples} />
        ) : (
          // Resizing is debounced, so clip the chart to keep it from widening the page.
          <div aria-hidden className="h-full overflow-x-clip">
            <ResponsiveContainer width="100%" height="100%" debounce={100}>
              <ComposedChart
                data={[...samples]}
                margin={{
                  top: allMarks.some(({ label }) => label !== undefined) ? 22 : 8,
                  right: 22,
                  bottom: 0,
                  left: 0,
                }}
                accessibilityLayer={false}
              >
                <CartesianGrid vertical={false} stroke="var(--line)" />
                <XAxis
                  dataKey="ts"
                  type="number"
                  scale="time"
                  domain={[end - spanMs, end]}
                  allowDataOverflow
                  ticks={ticksOf(chart.minutes).map((minute) => end - minute * 60_000)}
                  tickFormatter={(ts: number) => (ts === end ? "now" : `-${spanText(Math.round((end - ts) / 60_000))}`)}
                  tick={{ fontSize: 11, fill: "var(--ink-3)" }}
                  stroke="var(--line-strong)"
                  tickLine={false}
                />
                <YAxis
                  width={62}
                  allowDecimals={!chart.integer}
                  domain={[0, ticks?.at(-1) ?? "auto"]}
                  tickCount={4}
                  {...(ticks === null ? {} : { ticks })}
                  tickFormatter={chart.seconds === true ? secondTickText : chart.format}
                  tick={{ fontSize: 11, fill: "var(--ink-3)" }}
                  axisLine={false}
                  tickLine={false}
                />
                <Tooltip
                  isAnimationActive={false}
                  labelFormatter={(ts) => formatTime(Number(ts), zone)}
                  formatter={(value, name) => [
                    chart.format(Number(value)),
                    chart.series.find((series) => series.name === name)?.label ?? String(name),
                  ]}
                  {...TOOLTIP_STYLE}
                />
                {marks.map((mark) => (
                  <ReferenceLine
                    key={mark.ts}
                    x={mark.ts}
                    stroke={mark.isFailure === true ? "var(--g-red)" : "var(--g-muted)"}
                    strokeDasharray="2 3"
                    label={({ viewBox }: MarkLabel) => (
                      <MarkSign mark={mark} hasLabel={labelled.has(mark)} viewBox={viewBox} onMark={onMark} />
                    )}
                  />
                ))}
                {shownMs !== null && <ReferenceLine x={shownMs} stroke="var(--accent)" strokeWidth={2} />}
                {chart.series.map((series, at) =>
                  at === 0 ? (
                    <Area
                      key={series.name}
                      dataKey={series.name}
                      stroke={series.colour}
                      fill={series.colour}
                      fillOpacity={0.1}
                      strokeWidth={1.75}
                      dot={false}
                      activeDot={{ r: 3 }}
                      isAnimationActive={false}
                    />
                  ) : (
                    <Line
                      key={series.name}
                      dataKey={series.name}
                      stroke={series.colour}
                      strokeWidth={1.75}
                      strokeDasharray={series.dash ?? ""}
                      dot={false}
                      activeDot={{ r: 3 }}
                      isAnimationActive={false}
                    />
                  ),
                )}
              </ComposedChart>
            </ResponsiveContainer>
          </div>
        )}
      </div>
    </section>
  );
}) as <Name extends string>(props: TimeChartProps<Name>) => ReactNode;

interface MarkLabel {
  readonly viewBox?: { readonly x?: number; readonly y?: number } | undefined;
}

/** A marker's handle, which shows the event and opens the historical view. Screen readers use the Events page. */
function MarkSign({
  mark,
  hasLabel,
  viewBox,
  onMark,
}: MarkLabel & { mark: ChartMark; hasLabel: boolean; onMark: ((mark: ChartMark) => void) | undefined }) {
  return (
    <g
      transform={`translate(${viewBox?.x ?? 0} ${viewBox?.y ?? 0})`}
      onClick={() => onMark?.(mark)}
      className={onMark && "cursor-pointer"}
      data-testid="chart-mark"
      data-label={mark.label}
    >
      <title>{mark.text}</title>
      <rect x={-8} y={-8} width={16} height={18} fill="transparent" />
      <path d="M-4 -6H4L0 1Z" fill={mark.isFailure === true ? "var(--g-red)" : "var(--g-purple)"} />
      {hasLabel && (
        <text
          x={4}
          y={-9}
          textAnchor="end"
          fontSize={11}
          fill={mark.isFailure === true ? "var(--bad)" : "var(--ink-2)"}
        >
          {mark.label}
        </text>
      )}
    </g>
  );
}

/** The share of the time axis that a label can take. */
const LABEL_SHARE = 0.3;

/** The marks whose labels do not overlap: failures first, then the newest. */
function labelledMarks(marks: readonly ChartMark[], spanMs: number): ReadonlySet<ChartMark> {
  const chosen: ChartMark[] = [];
  const byPriority = marks.toSorted(
    (a, b) => Number(b.isFailure === true) - Number(a.isFailure === true) || b.ts - a.ts,
  );
  for (const mark of byPriority)
    if (chosen.every(({ ts }) => Math.abs(ts - mark.ts) > spanMs * LABEL_SHARE)) chosen.push(mark);
  return new Set(chosen);
}

/** Five ticks, in minutes before now. */
function ticksOf(minutes: number): readonly number[] {
  const step = minutes <= 5 ? 1 : minutes < 60 ? Math.ceil(minutes / 5) : minutes / 4;
  return [4, 3, 2, 1, 0].map((at) => at * step);
}

function spanText(minutes: number): string {
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

/** null leaves them to the chart library, whose steps below 1 are finer than the labels, and would repeat them. */
function valueTicks<Name extends string>(chart: ChartSpec<Name>, max: number): readonly number[] | null {
  if (chart.seconds === true) return secondTicks(max);
  return max > 0 && max < 1 ? [0, 1] : null;
}

function maxOf<Name extends string>({ series }: ChartSpec<Name>, samples: readonly Sample<Name>[]): number {
  return samples.reduce((max, sample) => Math.max(max, ...series.map(({ name }) => sample[name] ?? 0)), 0);
}

function valueText<Name extends string>(chart: ChartSpec<Name>, value: number | null | undefined): string {
  return value === null || value === undefined ? "\u2013" : chart.format(value);
}

const tableRows = 30;

function SampleTable<Name extends string>({ chart, samples }: TimeChartProps<Name>) {
  const zone = usePreference("zone");
  return (
    <div
      className="h-full overflow-y-auto"
      tabIndex={0}
      role="region"
      aria-label={`${chart.title}, the last ${tableRows} values`}
    >
      <table className="w-full text-xs num">
        <thead>
          <tr className="text-left text-ink-3">
            <th className="px-2 py-1 font-medium">Time</th>
            {chart.series.map((series) => (
              <th key={series.name} className="px-2 py-1 text-right font-medium">
                {series.label}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {samples
            .slice(-tableRows)
            .toReversed()
            .map((sample) => (
              <tr key={sample.ts} className="border-t border-line">
                <td className="px-2 py-0.5">{formatTime(sample.ts, zone)}</td>
                {chart.series.map((series) => (
                  <td key={series.name} className="px-2 py-0.5 text-right">
                    {valueText(chart, sample[series.name])}
                  </td>
                ))}
              </tr>
            ))}
        </tbody>
      </table>
    </div>
  );
}
