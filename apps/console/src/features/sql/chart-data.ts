/** Chooses the axes of a result's chart and computes its points. Values are drawn as they are, never aggregated. */
import type { SqlColumn } from "./catalog.ts";
import { cellText, cellTimeMs, isNumeric, isTimeColumn } from "./cells.ts";
import type { ResultRow } from "./result-rows.ts";

export const SERIES_MAX = 6;
const TIMES_MAX = 240;
const BARS_MAX = 30;

/** Indexes of columns. Rows with equal values in all `series` columns form one series. */
export interface Axes {
  readonly x: number;
  readonly y: number;
  readonly series: readonly number[];
}

interface ChartPoint {
  /** Epoch milliseconds for lines, and a label for bars. */
  readonly x: number | string;
  /** The exact text of each series' value. */
  readonly texts: (string | undefined)[];
}

export interface ChartData {
  readonly isTimeSeries: boolean;
  readonly series: readonly string[];
  readonly points: readonly ChartPoint[];
  /** What the chart leaves out. */
  readonly omissions: readonly string[];
}

function indexesOf(columns: readonly SqlColumn[], test: (column: SqlColumn) => boolean): number[] {
  return columns.flatMap((column, index) => (test(column) ? [index] : []));
}

export function keyColumns(columns: readonly SqlColumn[]): number[] {
  return indexesOf(columns, (column) => column.is_key && !isTimeColumn(column));
}

/** Null if no column is a number. */
export function defaultAxes(columns: readonly SqlColumn[]): Axes | null {
  const numbers = indexesOf(columns, (column) => isNumeric(column) && !isTimeColumn(column));
  const y = numbers.find((index) => !columns[index]!.is_key) ?? numbers.at(-1);
  if (y === undefined) return null;
  const keys = keyColumns(columns).filter((index) => index !== y);
  // The result of a pull query may have no key columns.
  const labels = keys.length > 0 ? keys : indexesOf(columns, ({ type }) => type === "STRING").slice(0, 1);
  const times = indexesOf(columns, isTimeColumn);
  const time = times.find((index) => columns[index]!.name.endsWith("WINDOWSTART")) ?? times[0];
  if (time !== undefined) return { x: time, y, series: labels };
  return { x: labels[0] ?? (y === 0 && columns.length > 1 ? 1 : 0), y, series: labels.slice(1) };
}

const compareLabels = new Intl.Collator("en", { numeric: true }).compare;

export function chartData(columns: readonly SqlColumn[], rows: Iterable<ResultRow>, axes: Axes): ChartData {
  const isTimeSeries = isTimeColumn(columns[axes.x]!);
  const bySeries = new Map<string, Map<number | string, string>>();
  let hasDuplicates = false;
  for (const row of rows) {
    const x = isTimeSeries ? cellTimeMs(row.cell(axes.x)) : cellText(row.cell(axes.x));
    const text = row.cell(axes.y);
    if (x === null || !Number.isFinite(Number(text))) continue;
    const name = axes.series.map((index) => cellText(row.cell(index))).join(", ") || columns[axes.y]!.name;
    const values = bySeries.get(name) ?? new Map<number | string, string>();
    hasDuplicates ||= values.has(x);
    bySeries.set(name, values.set(x, text));
  }
  // Sorted by name, so that a series keeps its colour while the values change.
  const series = [...bySeries.keys()].sort(compareLabels).slice(0, SERIES_MAX);
  const drawn = series.map((name) => bySeries.get(name)!);
  const all = Array.from(new Set(drawn.flatMap((values) => [...values.keys()])), (x) => ({
    x,
    texts: drawn.map((values) => values.get(x)),
  }));
  const points = isTimeSeries ? all.sort((a, b) => Number(a.x) - Number(b.x)).slice(-TIMES_MAX) : largestBars(all);
  const omissions = [];
  if (bySeries.size > series.length)
    omissions.push(`Showing the first ${series.length} of ${bySeries.size} series by name.`);
  if (all.length > points.length)
    omissions.push(
      `Showing the ${isTimeSeries ? "latest" : "largest"} ${points.length} of ${all.length} values of ${columns[axes.x]!.name}.`,
    );
  if (hasDuplicates)
    omissions.push("Where rows share a position, the last one is drawn. Use GROUP BY to combine them.");
  return { isTimeSeries, series, points, omissions };
}

function largestBars(points: readonly ChartPoint[]): ChartPoint[] {
  return points
    .map((point) => ({ point, size: Math.max(...point.texts.map((text) => Math.abs(Number(text ?? 0)))) }))
    .sort((a, b) => b.size - a.size)
    .slice(0, BARS_MAX)
    .map(({ point }) => point)
    .sort((a, b) => compareLabels(String(a.x), String(b.x)));
}

/** The label of a point in time. A DATE belongs to no time zone, and is drawn at its midnight in UTC. */
export function timeLabel({ type }: SqlColumn, timeMs: number, formatTime: (timeMs: number) => string): string {
  return type === "DATE" ? new Date(timeMs).toISOString().split("T")[0]! : formatTime(timeMs);
}
