import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { withKnownLag } from "../../live/known.ts";
import { useGroupInfo } from "../../live/selectors.ts";
import { HistoryCharts } from "../charts/history-charts.tsx";
import { SpanPicker, useSpan } from "../charts/span-picker.tsx";
import { TimeChart, type ChartSpec } from "../../ui/charts/time-chart.tsx";

const minutes = 15;

const charts: readonly ChartSpec<"lag" | "behind_s">[] = [
  {
    title: "Consumer lag",
    testId: "chart-group-lag",
    minutes,
    format: formatInteger,
    series: [{ name: "lag", label: "offsets, all partitions", colour: "var(--g-purple)" }],
  },
  {
    title: "Time lag",
    testId: "chart-group-seconds",
    minutes,
    format: formatLagSeconds,
    seconds: true,
    series: [{ name: "behind_s", label: "oldest uncommitted record", colour: "var(--g-orange)" }],
  },
];

/** Charts of a group's lag, as sampled by the gateway. */
export default function LagCharts({ group }: { group: string }) {
  const span = useSpan();
  return (
    <div className="flex flex-col gap-3">
      <SpanPicker minutes={minutes} />
      {span === "minutes" ? (
        <RecentLag group={group} />
      ) : (
        <HistoryCharts path={`/groups/${encodeURIComponent(group)}/metrics`} span={span} charts={charts} />
      )}
    </div>
  );
}

/** The history is sampled every ten seconds. The live lag ends each line, so the legends agree with the headline. */
function RecentLag({ group }: { group: string }) {
  const info = useGroupInfo(group);
  const samples = useMemo(() => {
    const earlier = (info?.history ?? []).map(([ts, lag, , seconds]) => ({ ts, lag, behind_s: seconds }));
    if (!info?.summary) return earlier;
    const ts = Math.max(serverNow(), (earlier.at(-1)?.ts ?? 0) + 1);
    const { lag, behind_s: seconds } = withKnownLag(info.summary);
    return [...earlier, { ts, lag, behind_s: seconds }];
  }, [info]);
  return (
    <div className="grid gap-3 md:grid-cols-2">
      {charts.map((chart) => (
        <TimeChart key={chart.testId} chart={chart} samples={samples} />
      ))}
    </div>
  );
}
