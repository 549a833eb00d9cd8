import { useStore } from "zustand";
import { history } from "../live/history.ts";
import { usePointInTime } from "../live/point-in-time.ts";
import { nodeSeriesName } from "../live/sampler.ts";
import type { NodeSeries } from "../live/sampler.ts";
import { liveStore } from "../live/store.ts";
import { Sparkline } from "../ui/charts/sparkline.tsx";

/** The last two minutes of a node's rate, redrawn on each view update (1 Hz). */
export function RateSparkline({
  node,
  series,
  colour,
}: {
  node: number;
  series: NodeSeries;
  colour: string | undefined;
}) {
  useStore(liveStore, ({ views }) => views.get("cluster")?.version ?? 0);
  // The samples are live, so they do not belong in a historical view.
  if (usePointInTime() !== null) return null;
  return <Sparkline values={history.tail(nodeSeriesName(node, series), 120)} width={72} height={22} colour={colour} />;
}
