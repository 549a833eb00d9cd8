import { useStore } from "zustand";
import { history } from "../live/history.ts";
import { usePointInTime } from "../live/point-in-time.ts";
import { nodeSeriesName } from "../live/sampler.ts";
import type { NodeSeries } from "../live/sampler.ts";
import { liveStore } from "../live/store.ts";
import { Sparkline } from "../ui/charts/sparkline.tsx";

/** The last two minutes of a node's rate, redrawn on each view update (1 Hz). It fills the width under its figure. */
export function RateSparkline({ node, series, colour }: { node: number; series: NodeSeries; colour?: string }) {
  useStore(liveStore, ({ views }) => views.get("cluster")?.version ?? 0);
  // The samples are live, so they do not belong in a historical view.
  if (usePointInTime() !== null) return null;
  const values = history.tail(nodeSeriesName(node, series), 120);
  return <Sparkline values={values} width={240} height={36} colour={colour} isStretched />;
}
