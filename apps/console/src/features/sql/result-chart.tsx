import { ChartLine } from "lucide-react";
import { memo, useEffect, useMemo, useRef, useState } from "react";
import { Bar, CartesianGrid, ComposedChart, Line, ResponsiveContainer, Tooltip, XAxis, YAxis } from "recharts";
import { formatDateTime, formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Select } from "../../ui/field.tsx";
import type { SqlColumn } from "./catalog.ts";
import { isNumeric } from "./cells.ts";
import { type Axes, type ChartData, chartData, defaultAxes, keyColumns, SERIES_MAX, timeLabel } from "./chart-data.ts";
import type { RowsSnapshot } from "./result-rows.ts";
import { TOOLTIP_STYLE } from "../../ui/charts/tooltip-style.ts";

const REDRAW_MS = 500;
const DOTS_MAX = 40;
const COLOURS = ["blue", "orange", "green", "purple", "red", "muted"].map((name) => `var(--g-${name})`);
/** Lines differ by dash as well as by colour. */
const DASHES = ["", "7 3", "2 3", "10 3 2 3", "4 4", "12 5"];
const TICK = { fontSize: 11, fill: "var(--ink-3)" };
const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 4 });

interface ChartProps {
  columns: readonly SqlColumn[];
  rows: RowsSnapshot["rows"];
  /** Null until the user changes them. */
  chosenAxes: Axes | null;
  onAxes: (axes: Axes) => void;
}

export default function ResultChart({ columns, rows, chosenAxes, onAxes }: ChartProps) {
  const axes = useMemo(() => chosenAxes ?? defaultAxes(columns), [chosenAxes, columns]);
  const drawnRows = useSampled(rows);
  const data = useMemo(() => axes && chartData(columns, drawnRows.values(), axes), [columns, drawnRows, axes]);
  if (axes === null || data === null)
    return (
      <EmptyState icon={ChartLine} title="No numeric column to draw">
        Select a number, for example COUNT(*) with GROUP BY.
      </EmptyState>
    );
  const choices = columns.map(({ name }, index) => [String(index), name] as const);
  const keys = keyColumns(columns);
  const combined = new Map(
    [keys, defaultAxes(columns)?.series ?? []]
      .filter(({ length }) => length > 1)
      .map((indexes) => [indexes.join(), indexes.map((index) => columns[index]!.name).join(", ")]),
  );
  return (
    <div
      className="flex flex-col gap-2 px-4 py-3"
      data-testid="sql-chart"
      data-kind={data.isTimeSeries ? "lines" : "bars"}
    >
      <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
        <AxisSelect
          label="X"
          value={String(axes.x)}
          choices={choices}
          onChange={(x) => onAxes({ ...axes, x: Number(x) })}
        />
        <AxisSelect
          label="Y"
          value={String(axes.y)}
          choices={choices.filter((_, index) => isNumeric(columns[index]!))}
          onChange={(y) => onAxes({ ...axes, y: Number(y) })}
        />
        <AxisSelect
          label="Series"
          value={axes.series.join()}
          choices={[["", "None"], ...choices, ...combined]}
          onChange={(series) => onAxes({ ...axes, series: series === "" ? [] : series.split(",").map(Number) })}
        />
        <Legend data={data} />
      </div>
      <p className="sr-only">
        A chart of {columns[axes.y]!.name} by {columns[axes.x]!.name}. The table view has its values.
      </p>
      <Plot data={data} column={columns[axes.x]!} />
      {data.omissions.length > 0 && <p className="text-xs text-ink-3">{data.omissions.join(" ")}</p>}
    </div>
  );
}

/** Drawing costs far more than updating the table. */
function useSampled<Value>(value: Value): Value {
  const [sampled, setSampled] = useState(value);
  const latest = useRef(value);
  latest.current = value;
  useEffect(() => {
    const timer = setInterval(() => setSampled(latest.current), REDRAW_MS);
    return () => clearInterval(timer);
  }, []);
  return sampled;
}

interface AxisSelectProps {
  label: string;
  value: string;
  choices: readonly (readonly [string, string])[];
  onChange: (value: string) => void;
}

function AxisSelect({ label, value, choices, onChange }: AxisSelectProps) {
  return (
    <label className="flex items-center gap-1.5 text-xs font-medium text-ink-2">
      {label}
      <Select
        className="field h-7 max-w-44 text-xs font-normal"
        value={value}
        onValue={onChange}
        data-testid={`sql-axis-${label.toLowerCase()}`}
        options={choices}
      />
    </label>
  );
}

function Legend({ data }: { data: ChartData }) {
  return (
    <ul aria-label="Series" className="flex flex-wrap gap-x-3 sm:ml-auto" data-testid="sql-legend">
      {data.series.map((name, index) => (
        <li key={name} className="flex items-center gap-1.5 text-xs text-ink-2">
          <svg aria-hidden width="18" height="8" className="shrink-0">
            <path
              d="M0 4H18"
              stroke={COLOURS[index % SERIES_MAX]}
              strokeWidth={data.isTimeSeries ? 2.5 : 8}
              strokeDasharray={data.isTimeSeries ? DASHES[index] : ""}
            />
          </svg>
          <span className="max-w-40 truncate">{name}</span>
        </li>
      ))}
    </ul>
  );
}

const Plot = memo(function Plot({ data, column }: { data: ChartData; column: SqlColumn }) {
  const { isTimeSeries, series, points } = data;
  const zone = usePreference("zone");
  const drawn = points.map((point) => ({
    ...point,
    values: point.texts.map((text) => (text === undefined ? null : Number(text))),
  }));
  return (
    <div aria-hidden className="h-[max(14rem,100dvh-32rem)] overflow-x-clip">
      <ResponsiveContainer width="100%" height="100%" debounce={100}>
        <ComposedChart data={drawn} margin={{ top: 8, right: 12, bottom: 0, left: 0 }} accessibilityLayer={false}>
          <CartesianGrid vertical={false} stroke="var(--line)" />
          <XAxis
            dataKey="x"
            {...(isTimeSeries && {
              type: "number",
              domain: ["dataMin", "dataMax"],
              ticks: points.map(({ x }) => x),
              padding: { left: 16, right: 24 },
              minTickGap: 32,
            })}
            tickFormatter={(x: number | string) =>
              typeof x === "number" ? timeLabel(column, x, (ms) => formatSecond(ms, zone)) : x.slice(0, 24)
            }
            tick={TICK}
            stroke="var(--line-strong)"
            tickLine={false}
          />
          <YAxis
            width={48}
            tickFormatter={(value: number) => compact.format(value)}
            tick={TICK}
            axisLine={false}
            tickLine={false}
          />
          <Tooltip
            isAnimationActive={false}
            labelFormatter={(x) => (typeof x === "number" ? timeLabel(column, x, (ms) => formatDateTime(ms, zone)) : x)}
            formatter={(_, name, { payload }) =>
              (payload as (typeof drawn)[number]).texts[series.indexOf(String(name))]
            }
            {...TOOLTIP_STYLE}
          />
          {series.map((name, index) => {
            const common = { name, dataKey: `values.${index}`, isAnimationActive: false };
            const colour = COLOURS[index]!;
            return isTimeSeries ? (
              <Line
                key={name}
                {...common}
                stroke={colour}
                strokeWidth={1.75}
                strokeDasharray={DASHES[index]!}
                dot={points.length <= DOTS_MAX && { r: 2.5, fill: colour, strokeWidth: 0 }}
                connectNulls
              />
            ) : (
              <Bar key={name} {...common} fill={colour} maxBarSize={56} radius={[3, 3, 0, 0]} />
            );
          })}
        </ComposedChart>
      </ResponsiveContainer>
    </div>
  );
});
