import { Table2, TrendingUp } from "lucide-react";
import type { ReactNode } from "react";
import { memo, useRef, useState } from "react";
import { formatDuration, formatSecond, formatTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Button } from "../button.tsx";
import { useWidth } from "../use-width.ts";
import { secondTicks, secondTickText } from "./second-ticks.ts";
import { summary } from "./series-summary.ts";
import { seriesPaths, valueTicks } from "./series-paths.ts";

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
  /** The values are seconds. */
  readonly seconds?: boolean;
  /** For series of very different sizes, so that the largest does not flatten the others. */
  readonly isLogarithmic?: boolean;
  /** Its own samples, if it does not share those of the charts beside it. */
  readonly samples?: readonly Sample<Name>[];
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
  /** The period of a stored sample. None is current, so the legend has values only for the one that has `shownMs`. */
  storedStepMs?: number;
  /** The time at the right edge; defaults to that of the last sample. */
  endMs?: number;
}

/** A line chart without animation, with a table view and a summary for screen readers. */
export const TimeChart = memo(function TimeChart<Name extends string>(props: TimeChartProps<Name>) {
  const { chart, samples, shownMs = null, storedStepMs = Infinity } = props;
  const [asTable, setAsTable] = useState(false);
  const current = samples.findLast(({ ts }) => shownMs === null || (ts <= shownMs && shownMs < ts + storedStepMs));
  const hasValues = storedStepMs === Infinity || shownMs !== null;
  // Some charts start when their page opens, so the samples may cover less than the axis.
  const measured = samples.filter((sample) => chart.series.some(({ name }) => typeof sample[name] === "number"));
  const sampledMs = (measured.at(-1)?.ts ?? 0) - (measured[0]?.ts ?? 0);
  const description = chart.series
    .map(
      ({ name, label }) =>
        `${label} ${summary(
          samples.map((sample): number | null => sample[name] ?? null).filter((value) => value !== null),
          chart.format,
        )}`,
    )
    .join("; ");
  return (
    <section
      className="panel relative flex min-w-0 flex-col justify-between"
      data-testid={chart.testId}
      aria-label={chart.title}
    >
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
              {hasValues && (
                <span className="live-value font-medium text-ink num">{valueText(chart, current?.[series.name])}</span>
              )}
            </li>
          ))}
        </ul>
        {shownMs !== null && storedStepMs !== Infinity && <LegendPeriod fromMs={current?.ts} stepMs={storedStepMs} />}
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
      <p
        className="sr-only"
        data-testid="chart-summary"
      >{`Samples of ${formatDuration(sampledMs)}: ${description}.`}</p>
      <div className="h-[180px] px-2 pb-2">
        {asTable ? <SampleTable chart={chart} samples={samples} /> : <Plot {...props} />}
      </div>
    </section>
  );
}) as <Name extends string>(props: TimeChartProps<Name>) => ReactNode;

/** A stored sample is an average or a maximum, so it can differ from the page's figures of one instant in it. */
function LegendPeriod({ fromMs, stepMs }: { fromMs: number | undefined; stepMs: number }) {
  const zone = usePreference("zone");
  return (
    <p className="text-xs text-ink-3 num" data-testid="chart-period">
      {fromMs === undefined
        ? "No sample of this time is stored"
        : `${formatSecond(fromMs, zone)} to ${formatSecond(fromMs + stepMs, zone)}`}
    </p>
  );
}

const PLOT_PX = { left: 62, right: 22, baseline: 146 } as const;

/** Plain SVG, because it is redrawn every second, which takes a chart library several times as long. */
function Plot<Name extends string>(props: TimeChartProps<Name>) {
  const { chart, samples, marks: allMarks = [], onMark, shownMs = null, endMs = samples.at(-1)?.ts ?? 0 } = props;
  const ref = useRef<HTMLDivElement>(null);
  const [pointerPx, setPointerPx] = useState<number | null>(null);
  const zone = usePreference("zone");
  const { left, baseline } = PLOT_PX;
  const right = useWidth(ref, 480) - PLOT_PX.right;
  const top = allMarks.some(({ label }) => label !== undefined) ? 22 : 8;
  const spanMs = chart.minutes * 60_000;
  const isInRange = ({ ts }: { ts: number }) => ts >= endMs - spanMs && ts <= endMs;
  const [drawn, marks] = [samples.filter(isInRange), allMarks.filter(isInRange)];
  const labelled = labelledMarks(marks, spanMs);
  const { isLogarithmic = false } = chart;
  const scaled = (value: number) => (isLogarithmic ? Math.log1p(value) : value);
  const ticks = (isLogarithmic ? powerTicks : chart.seconds === true ? secondTicks : valueTicks)(maxOf(chart, drawn));
  const x = (ts: number) => right - ((endMs - ts) / spanMs) * (right - left);
  const y = (value: number) => baseline - (scaled(value) / scaled(ticks.at(-1)!)) * (baseline - top);
  const vertical = (ts: number) => `M${x(ts)} ${top}V${baseline}`;
  const pointed =
    pointerPx === null
      ? undefined
      : drawn.toSorted((a, b) => Math.abs(x(a.ts) - pointerPx) - Math.abs(x(b.ts) - pointerPx))[0];
  return (
    <div
      ref={ref}
      aria-hidden
      className="relative h-full"
      onPointerMove={({ clientX, currentTarget }) => setPointerPx(clientX - currentTarget.getBoundingClientRect().left)}
      onPointerLeave={() => setPointerPx(null)}
    >
      <svg className="absolute size-full" fontSize={11} fill="var(--ink-3)">
        {ticks.map((tick) => (
          <g key={tick} transform={`translate(0 ${Math.round(y(tick)) + 0.5})`}>
            <path d={`M${left} 0H${right}`} stroke={tick === 0 ? "var(--line-strong)" : "var(--line)"} />
            <text x={left - 8} y={4} textAnchor="end">
              {chart.seconds === true ? secondTickText(tick) : chart.format(tick).replace(/\.0+(?!\d)/, "")}
            </text>
          </g>
        ))}
        {ticksOf(chart.minutes).map((minutes) => (
          <text key={minutes} x={x(endMs - minutes * 60_000)} y={baseline + 18} textAnchor="middle">
            {minutes === 0 ? "now" : `-${spanText(minutes)}`}
          </text>
        ))}
        {chart.series.map(({ name, colour, dash }, at) => {
          const { line, area } = seriesPaths(
            drawn,
            ({ ts }) => x(ts),
            (sample) => sample[name] ?? null,
            y,
          );
          const value = pointed?.[name] ?? null;
          return (
            <g key={name} fill={colour} data-series={name}>
              {at === 0 && !isLogarithmic && <path d={area} fillOpacity={0.1} />}
              <path
                d={line}
                fill="none"
                stroke={colour}
                strokeWidth={1.75}
                strokeDasharray={dash}
                strokeLinejoin="round"
              />
              {pointed && value !== null && <circle cx={x(pointed.ts)} cy={y(value)} r={3} />}
            </g>
          );
        })}
        {pointed && <path d={vertical(pointed.ts)} stroke="var(--line-strong)" />}
        {shownMs !== null && isInRange({ ts: shownMs }) && (
          <path d={vertical(shownMs)} stroke="var(--accent)" strokeWidth={2} />
        )}
        {marks.map((mark) => (
          <g key={mark.ts}>
            <path
              d={vertical(mark.ts)}
              stroke={mark.isFailure === true ? "var(--g-red)" : "var(--g-muted)"}
              strokeDasharray="2 3"
            />
            <MarkSign mark={mark} hasLabel={labelled.has(mark)} x={x(mark.ts)} y={top} onMark={onMark} />
          </g>
        ))}
      </svg>
      {pointed && (
        <div
          data-testid="chart-tooltip"
          className="pointer-events-none absolute top-6 z-10 rounded-md border border-line-strong bg-surface px-2.5 py-1.5 text-xs shadow-(--shadow) num"
          style={
            x(pointed.ts) > right / 2
              ? { right: right + PLOT_PX.right - x(pointed.ts) + 10 }
              : { left: x(pointed.ts) + 10 }
          }
        >
          <p className="text-ink-3">{formatTime(pointed.ts, zone)}</p>
          {chart.series.map(({ name, label, colour }) => (
            <p key={name} className="flex items-center gap-1.5">
              <span className="size-2 shrink-0 rounded-full" style={{ background: colour }} />
              {label} <span className="ml-auto pl-2 font-medium">{valueText(chart, pointed[name])}</span>
            </p>
          ))}
        </div>
      )}
    </div>
  );
}

interface MarkSignProps {
  mark: ChartMark;
  hasLabel: boolean;
  x: number;
  y: number;
  onMark: ((mark: ChartMark) => void) | undefined;
}

/** A marker's handle, which shows the event and opens the historical view. Screen readers use the Events page. */
function MarkSign({ mark, hasLabel, x, y, onMark }: MarkSignProps) {
  return (
    <g
      transform={`translate(${x} ${y})`}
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

function powerTicks(max: number): readonly number[] {
  return [0, ...Array.from({ length: Math.ceil(Math.log10(Math.max(10, max))) }, (_, power) => 10 ** (power + 1))];
}

function spanText(minutes: number): string {
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

function maxOf<Name extends string>({ series }: ChartSpec<Name>, samples: readonly Sample<Name>[]): number {
  return Math.max(0, ...series.map(({ name }) => samples.reduce((max, sample) => Math.max(max, sample[name] ?? 0), 0)));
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
