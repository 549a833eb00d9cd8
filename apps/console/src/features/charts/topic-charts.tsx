import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatByteRate, formatRate } from "../../format/numbers.ts";
import type { ChartSpec } from "../../ui/charts/time-chart.tsx";
import { HistoryCharts } from "./history-charts.tsx";
import { SpanPicker, useSpan } from "./span-picker.tsx";

const charts: readonly ChartSpec<"in_msgs" | "in_bytes">[] = [
  {
    title: "Records per second",
    testId: "chart-topic-records",
    minutes: 60,
    format: formatRate,
    series: [{ name: "in_msgs", label: "in", colour: "var(--g-blue)" }],
  },
  {
    title: "Bytes per second",
    testId: "chart-topic-bytes",
    minutes: 60,
    format: formatByteRate,
    series: [{ name: "in_bytes", label: "in", colour: "var(--g-orange)" }],
  },
];
const offsetCharts = charts.with(0, { ...charts[0]!, title: "Offsets per second" });

/** A topic's incoming traffic over the last hour or day. */
export default function TopicCharts({ topic }: { topic: string }) {
  const span = useSpan("1h");
  return (
    <div className="flex flex-col gap-3">
      <SpanPicker minutes={null} />
      <HistoryCharts
        path={`/topics/${encodeURIComponent(topic)}/metrics`}
        span={span === "24h" ? "24h" : "1h"}
        charts={useWriteUnit() === "Offsets" ? offsetCharts : charts}
        topic={topic}
      />
    </div>
  );
}
