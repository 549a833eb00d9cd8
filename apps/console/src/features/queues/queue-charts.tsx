import type { QueueDetail } from "@vitrine/api";
import { useState } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { type ChartSpec, TimeChart } from "../../ui/charts/time-chart.tsx";
import { CHART_MINUTES, type QueueSample, type SeriesName, withSample } from "./queue-samples.ts";

const DEAD = { name: "dead", label: "dead", colour: "var(--g-red)", dash: "8 2 2 2" } as const;
const JOBS: ChartSpec<SeriesName> = {
  title: "Jobs",
  testId: "chart-queue-jobs",
  minutes: CHART_MINUTES,
  format: formatInteger,
  series: [
    { name: "waiting", label: "waiting", colour: "var(--g-blue)" },
    { name: "in_flight", label: "in flight", colour: "var(--g-green)", dash: "6 3" },
    { name: "delayed", label: "delayed", colour: "var(--g-purple)", dash: "2 3" },
    DEAD,
  ],
};
const LAG: ChartSpec<SeriesName> = { ...JOBS, series: [{ name: "lag", label: "lag", colour: "var(--g-blue)" }, DEAD] };
const AGE: ChartSpec<SeriesName> = {
  title: "Age",
  testId: "chart-queue-age",
  minutes: CHART_MINUTES,
  format: formatLagSeconds,
  seconds: true,
  series: [{ name: "oldest_seconds", label: "oldest waiting job", colour: "var(--g-orange)" }],
};

/** Charts of the responses that this page has received. The server stores no history of queues. */
export default function QueueCharts({ detail, atMs }: { detail: QueueDetail; atMs: number }) {
  const [samples, setSamples] = useState<readonly QueueSample[]>([]);
  if (samples.at(-1)?.ts !== atMs) {
    const { waiting, in_flight, delayed, dead, lag, oldest_age_ms: ageMs } = detail;
    const sample = { ts: atMs, waiting, in_flight, delayed, dead, lag, oldest_seconds: ageMs && ageMs / 1_000 };
    setSamples(withSample(samples, sample));
  }
  // Apache Kafka reports neither counts by state nor ages.
  if (samples.some(({ lag, waiting }) => lag !== null && waiting === null))
    return <TimeChart chart={LAG} samples={samples} />;
  return (
    <div className="grid gap-3 md:grid-cols-2">
      <TimeChart chart={JOBS} samples={samples} />
      <TimeChart chart={AGE} samples={samples} />
    </div>
  );
}
