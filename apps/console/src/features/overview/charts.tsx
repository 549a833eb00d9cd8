import type { MetricsFields } from "@vitrine/api";
import { useMemo } from "react";
import { formatByteRate, formatInteger, formatRate } from "../../format/numbers.ts";
import { useRows } from "../../live/selectors.ts";
import { TimeChart, type ChartSpec } from "../../ui/charts/time-chart.tsx";
import { HistoryCharts } from "../charts/history-charts.tsx";
import { SpanPicker, useSpan } from "../charts/span-picker.tsx";
import { samplesOf } from "./metrics.ts";

const minutes = 5;

const charts: readonly ChartSpec<Exclude<keyof MetricsFields, "ts">>[] = [
  {
    title: "Records per second",
    testId: "chart-records",
    minutes,
    format: formatRate,
    series: [
      { name: "in_msgs", label: "in", colour: "var(--g-blue)" },
      { name: "out_msgs", label: "out", colour: "var(--g-orange)", dash: "5 3" },
    ],
  },
  {
    title: "Bytes per second",
    testId: "chart-bytes",
    minutes,
    format: formatByteRate,
    series: [
      { name: "in_bytes", label: "in", colour: "var(--g-blue)" },
      { name: "out_bytes", label: "out", colour: "var(--g-orange)", dash: "5 3" },
    ],
  },
  {
    title: "Max replica lag",
    testId: "chart-lag",
    minutes,
    format: formatInteger,
    integer: true,
    series: [{ name: "worst_lag", label: "records", colour: "var(--g-purple)" }],
  },
  {
    title: "Partitions",
    testId: "chart-trouble",
    minutes,
    format: formatInteger,
    integer: true,
    series: [
      { name: "urp", label: "under-replicated", colour: "var(--g-orange)" },
      { name: "below_min_isr", label: "under min ISR", colour: "var(--g-purple)", dash: "5 3" },
      { name: "offline", label: "offline", colour: "var(--g-red)", dash: "2 2" },
    ],
  },
];

/** Four charts of the last five minutes, an hour or a day. */
export default function Charts() {
  const span = useSpan();
  return (
    <div className="flex flex-col gap-3">
      <SpanPicker minutes={minutes} />
      {span === "minutes" ? <LiveCharts /> : <HistoryCharts path="/cluster/metrics" span={span} charts={charts} />}
    </div>
  );
}

/** Updates once a second, with the metrics view. */
function LiveCharts() {
  const rows = useRows("metrics");
  const samples = useMemo(() => samplesOf(rows), [rows]);
  return (
    <div className="grid gap-3 md:grid-cols-2">
      {charts.map((chart) => (
        <TimeChart key={chart.testId} chart={chart} samples={samples} />
      ))}
    </div>
  );
}
