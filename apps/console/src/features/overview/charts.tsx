import { metricsColumns, type Row, type MetricsFields, topicColumns } from "@vitrine/api";
import { isInternalTopic } from "@vitrine/core";
import { useMemo } from "react";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatByteRate, formatCompact, formatInteger, formatRate } from "../../format/numbers.ts";
import { useClusterInfo, useEvents, useRows } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { type ChartSpec, type Sample, TimeChart } from "../../ui/charts/time-chart.tsx";
import { useViewState } from "../../url/use-search.ts";
import { chartsWithData } from "../charts/history-samples.ts";
import { HistoryCharts } from "../charts/history-charts.tsx";
import { Choice } from "../../ui/choice.tsx";
import { SpanPicker, useSpan } from "../charts/span-picker.tsx";
import { isInternal } from "../events/event-attributes.ts";
import { eventMarks } from "./event-marks.ts";
import { useGroupLag } from "./use-group-lag.ts";

const minutes = 5;

/** Followers trail a busy leader by a few batches, which is not worth a chart. */
const NOTABLE_REPLICA_LAG = 1_000;

type Chart = ChartSpec<Exclude<keyof MetricsFields, "ts">>;

const consumerLag: Chart = {
  title: "Consumer lag",
  testId: "chart-consumer-lag",
  minutes,
  format: formatCompact,
  series: [{ name: "consumer_lag", label: "offsets, all groups", colour: "var(--g-purple)" }],
};

const records: Chart = {
  title: "Records per second",
  testId: "chart-records",
  minutes,
  format: formatRate,
  series: [
    { name: "in_msgs", label: "in", colour: "var(--g-blue)" },
    { name: "out_msgs", label: "out", colour: "var(--g-orange)", dash: "5 3" },
  ],
};

/** Apache Kafka does not report what consumers fetch. */
const offsets: Chart = { ...records, title: "Offsets per second", series: records.series.slice(0, 1) };

const bytes: Chart = {
  title: "Bytes per second",
  testId: "chart-bytes",
  minutes,
  format: formatByteRate,
  series: [
    { name: "in_bytes", label: "in", colour: "var(--g-blue)" },
    { name: "out_bytes", label: "out", colour: "var(--g-orange)", dash: "5 3" },
  ],
};

const replication: readonly Chart[] = [
  {
    title: "Partitions, with internal ones",
    testId: "chart-trouble",
    minutes,
    format: formatInteger,
    hiddenBelow: 1,
    series: [
      { name: "urp", label: "under-replicated", colour: "var(--g-orange)" },
      { name: "below_min_isr", label: "under min ISR", colour: "var(--g-purple)", dash: "5 3" },
      { name: "offline", label: "offline", colour: "var(--g-red)", dash: "2 2" },
    ],
  },
  {
    title: "Max replica lag",
    testId: "chart-lag",
    minutes,
    format: formatInteger,
    hiddenBelow: NOTABLE_REPLICA_LAG,
    series: [{ name: "worst_lag", label: "offsets", colour: "var(--g-purple)" }],
  },
];

/** Consumer lag and throughput over five minutes, an hour or a day, and replication if it had trouble. */
export default function Charts() {
  const writeUnit = useWriteUnit();
  const span = useSpan();
  const [search, change] = useViewState();
  const unit = search["unit"] === "bytes" ? "bytes" : "records";
  const byGroup = useGroupLag(span);
  const charts = useMemo(
    () => [
      { ...consumerLag, ...byGroup },
      { records: writeUnit === "Offsets" ? offsets : records, bytes }[unit],
      ...replication,
    ],
    [byGroup, unit, writeUnit],
  );
  return (
    <div className="flex flex-col gap-3">
      <div className="flex flex-wrap justify-between gap-2">
        <SpanPicker minutes={minutes} />
        <Choice
          look="segments"
          label="Unit of throughput"
          name="unit"
          value={unit}
          options={[
            ["records", writeUnit],
            ["bytes", "Bytes"],
          ]}
          onChange={(value) => change({ unit: value === "records" ? undefined : value })}
        />
      </div>
      {span === "minutes" ? (
        <LiveCharts charts={charts} />
      ) : (
        <HistoryCharts path="/cluster/metrics" span={span} charts={charts} />
      )}
    </div>
  );
}

/** Only one of the rows is new each second. */
const decodedRows = new WeakMap<Row, Sample<string>>();

function sampleOf(row: Row): Sample<string> {
  if (!decodedRows.has(row)) decodedRows.set(row, { ...metricsColumns.fields(row) });
  return decodedRows.get(row)!;
}

/**
 * The legends show the last sample, which is up to two seconds old. It therefore gets the current values of the figures
 * that the headline and the picture above show too.
 */
function useLiveEnd(samples: readonly Sample<string>[]): readonly Sample<string>[] {
  const topics = useRows("topics");
  const { urp, offline, below_min_isr: belowMinIsr } = useClusterInfo()?.counts ?? {};
  return useMemo(() => {
    const last = samples.at(-1);
    if (last === undefined || topics.length === 0 || urp === undefined) return samples;
    const written = topics.filter((row) => !isInternalTopic(topicColumns.get(row, "name")));
    const rate = written.reduce((sum, row) => sum + topicColumns.get(row, "in_msgs"), 0);
    return samples.with(-1, { ...last, in_msgs: rate, urp, offline: offline ?? 0, below_min_isr: belowMinIsr ?? 0 });
  }, [samples, topics, urp, offline, belowMinIsr]);
}

/** Updates once a second, with the metrics view. */
function LiveCharts({ charts }: { charts: readonly ChartSpec<string>[] }) {
  const rows = useRows("metrics");
  // After a reconnect, the samples may have arrived out of order.
  const sampled = useMemo(() => rows.map(sampleOf).toSorted((a, b) => a.ts - b.ts), [rows]);
  const samples = useLiveEnd(sampled);
  const events = useEvents();
  const brokers = useBrokerIds();
  const marks = useMemo(
    () =>
      eventMarks(
        events.filter(({ e }) => !isInternal(e)),
        brokers,
      ),
    [events, brokers],
  );
  return (
    <div className="grid gap-3 md:grid-cols-2 md:[&>:last-child:nth-child(odd)]:col-span-2">
      {chartsWithData(charts, samples).map((chart) => (
        <TimeChart key={chart.testId} chart={chart} samples={chart.samples ?? samples} marks={marks} />
      ))}
    </div>
  );
}
