import { lazy, Suspense, useMemo } from "react";
import { useStore } from "zustand";
import { useClusterInfo } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { demoNames } from "./demo-names.ts";
import { demoStore } from "./demo-store.ts";

const DemoPipeline = lazy(() => import("./demo-pipeline.tsx"));

function useHasTopic(topic: string): boolean {
  return useStore(liveStore, ({ views }) => views.get("topics")?.rows.has(topic) === true);
}

/** Loads the demo pipeline's controls only if the cluster has the pipeline or the user wants to start it. */
export function DemoChip() {
  const clusterId = useClusterInfo()?.cluster_id;
  const names = useMemo(() => demoNames(clusterId ?? ""), [clusterId]);
  const exists = useHasTopic(names.sourceTopic);
  const hasResultTopic = useHasTopic(names.resultTopic);
  const isOpen = useStore(demoStore, (state) => state.isOpen);
  if (clusterId === undefined || !(exists || isOpen)) return null;
  return (
    <Suspense fallback={null}>
      <DemoPipeline names={names} exists={exists} hasResultTopic={hasResultTopic} />
    </Suspense>
  );
}
