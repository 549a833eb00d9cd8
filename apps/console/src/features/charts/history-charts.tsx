import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import { serverNow } from "../../live/clock.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { liveHttp } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useHistory } from "../../rest/use-history.ts";
import { TimeChart, type ChartSpec } from "../../ui/charts/time-chart.tsx";
import { useViewState } from "../../url/use-search.ts";
import { chartsWithData, type MetricHistory, marksOf, withGaps } from "./history-samples.ts";
import { spanMinutes } from "./span-picker.tsx";

const intervalMs = 20_000; // the gateway adds a sample every minute

/** One-hour or one-day charts from the gateway's stored metrics, with event markers. */
export function HistoryCharts<Name extends string>({
  path,
  span,
  charts,
  topic = null,
}: {
  path: string;
  span: "1h" | "24h";
  charts: readonly ChartSpec<Name>[];
  /** Marks only events of this topic, of brokers and of the controller. */
  topic?: string | null;
}) {
  const minutes = spanMinutes[span];
  const pointInTime = usePointInTime();
  const [, change] = useViewState();
  const steps = useHistory()?.data;
  const history = useQuery({
    queryKey: ["charts", path, span],
    queryFn: async ({ signal }) =>
      JSON.parse(
        await liveHttp.text("GET", path, { query: { last: span, accept: "application/json" }, signal }),
      ) as MetricHistory<Name>,
    refetchInterval: intervalMs,
  });
  const { nowMs, samples, marks } = useMemo(() => {
    const nowMs = serverNow();
    const fromMs = nowMs - minutes * 60_000;
    const names = charts.flatMap(({ series }) => series.map(({ name }) => name));
    return {
      nowMs,
      samples: history.data === undefined ? [] : withGaps(history.data, names, { fromMs, nowMs }),
      marks: marksOf(steps ?? [], fromMs, topic),
    };
  }, [history.data, steps, charts, minutes, topic]);
  if (history.isError) return <p className="text-sm text-ink-2">{explain(history.error).text}</p>;
  return (
    <div className="grid gap-3 md:grid-cols-2" data-testid="kept-charts" data-steps={history.data?.data.length ?? 0}>
      {chartsWithData(charts, samples).map((chart) => (
        <TimeChart
          key={chart.testId}
          chart={{ ...chart, minutes }}
          samples={chart.samples ?? samples}
          marks={marks}
          shownMs={pointInTime?.ts ?? null}
          endMs={nowMs}
          storedStepMs={history.data?.step_ms ?? 0}
          onMark={(mark) => change({ at: String(mark.at) }, { push: true })}
        />
      ))}
    </div>
  );
}
