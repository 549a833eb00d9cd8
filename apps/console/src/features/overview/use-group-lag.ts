import { groupColumns, type GroupViewInfo, type Row } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import { shortName } from "../../format/short-name.ts";
import { serverNow } from "../../live/clock.ts";
import { knownGroup } from "../../live/known.ts";
import { useFreshness, useRowKeys, useRows } from "../../live/selectors.ts";
import { viewState } from "../../live/store.ts";
import { liveHttp } from "../../rest/http.ts";
import type { ChartSpec, Sample } from "../../ui/charts/time-chart.tsx";
import { type MetricHistory, withGaps } from "../charts/history-samples.ts";
import { type Span, spanMinutes } from "../charts/span-picker.tsx";
import { displayedLag } from "../group/lag-share.ts";
import { memberColour } from "../group/member-numbers.ts";
import { levelRanks } from "../problems/health-summary.ts";

/** One for each group that is drawn. */
const DASHES = ["", "6 3", "2 2", "8 2 2 2", "4 4", "1 3"];
const LABEL_LENGTH_MAX = 28;

export type GroupLag = Pick<ChartSpec<string>, "title" | "series" | "isLogarithmic" | "samples">;

interface LagHistory extends GroupLag {
  /** The group of each series. */
  readonly groups: readonly string[];
  readonly samples: readonly Sample<string>[];
}

/** The lag of the least healthy groups, with a line for each; null while there are none, or they cannot be read. */
export function useGroupLag(span: Span): GroupLag | null {
  const hasGroups = useRowKeys("groups").some((id) => !isHiddenGroup(id));
  const { data, isError } = useQuery({
    queryKey: ["group-lag", span],
    queryFn: ({ signal }) => readGroupLag(span, signal),
    enabled: useFreshness() === "live" && hasGroups,
    refetchInterval: span === "minutes" ? 5_000 : 20_000,
    gcTime: 0,
  });
  const rows = useRows("groups");
  const chart = useMemo(() => (data && span === "minutes" ? withLiveLag(data, rows) : data), [data, span, rows]);
  return hasGroups && !isError ? (chart ?? null) : null;
}

/** The history is polled. The live lag ends each line, so that the legend agrees with the group's card above it. */
function withLiveLag(history: LagHistory, rows: readonly Row[]): GroupLag {
  const lags = new Map(rows.map(knownGroup).map(({ id, lag }) => [id, lag]));
  const live = Object.fromEntries(history.groups.map((group, index) => [`group${index}`, lags.get(group) ?? null]));
  const ts = Math.max(serverNow(), (history.samples.at(-1)?.ts ?? 0) + 1);
  return { ...history, samples: [...history.samples, { ...live, ts }] };
}

async function readGroupLag(span: Span, signal: AbortSignal): Promise<LagHistory> {
  const rows = viewState("groups")?.rows.values() ?? [];
  const groups = Array.from(rows, ({ row }) => groupColumns.fields(row)).filter(({ id }) => !isHiddenGroup(id));
  const ids = groups
    .toSorted((a, b) => levelRanks[b.level] - levelRanks[a.level] || displayedLag(b) - displayedLag(a))
    .map(({ id }) => id);
  const drawn = ids.slice(0, DASHES.length).toSorted();
  const nowMs = serverNow();
  const lines = await Promise.all(drawn.map((group) => readLine(group, span, nowMs, signal)));
  const byTime = new Map<number, Sample<string>>();
  for (const [index, line] of lines.entries())
    for (const { ts, lag } of line) byTime.set(ts, { ...byTime.get(ts), ts, [`group${index}`]: lag });
  return {
    title: drawn.length < ids.length ? `Consumer lag, worst ${drawn.length} of ${ids.length} groups` : "Consumer lag",
    groups: drawn,
    isLogarithmic: drawn.length > 1,
    series: drawn.map((group, index) => ({
      name: `group${index}`,
      label: shortName(group, ids, LABEL_LENGTH_MAX),
      colour: memberColour(index + 1),
      dash: DASHES[index]!,
    })),
    samples: [...byTime.values()].toSorted((a, b) => a.ts - b.ts),
  };
}

async function readLine(group: string, span: Span, nowMs: number, signal: AbortSignal) {
  const get = <Body>(path: string, query: Record<string, string>) =>
    liveHttp.json<Body>("GET", path, { query: { ...query, accept: "application/json" }, signal });
  if (span === "minutes") {
    const { info } = await get<{ info: GroupViewInfo }>("/live", { view: `group:${group}` });
    return info.history.map(([ts, lag]) => ({ ts, lag }));
  }
  const stored = await get<MetricHistory<"lag">>(`/groups/${encodeURIComponent(group)}/metrics`, { last: span });
  return withGaps(stored, ["lag"], { fromMs: nowMs - spanMinutes[span] * 60_000, nowMs });
}
