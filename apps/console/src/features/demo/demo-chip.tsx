import { topicColumns, type TopicDetail } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { lazy, Suspense, useMemo } from "react";
import { useStore } from "zustand";
import { useClusterInfo } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { liveHttp } from "../../rest/http.ts";
import { type DemoNames, demoNames, isDemoTopic } from "./demo-names.ts";
import { demoStore } from "./demo-store.ts";

const DemoPipeline = lazy(() => import("./demo-pipeline.tsx"));

/** False for a user's topic of the same name. */
function useHasTopic(topic: string, names: DemoNames): boolean {
  const id = useStore(liveStore, ({ views }) => {
    const row = views.get("topics")?.rows.get(topic)?.row;
    return row && topicColumns.get(row, "topic_id");
  });
  const { data } = useQuery({
    queryKey: ["demo-topic", topic, id],
    queryFn: () => liveHttp.json<TopicDetail>("GET", `/topics/${topic}`),
    enabled: id !== undefined,
    retry: 5,
  });
  return data !== undefined && isDemoTopic(data, names);
}

/** Loads the demo pipeline's controls only if the cluster has the pipeline or the user wants to start it. */
export function DemoChip() {
  const clusterId = useClusterInfo()?.cluster_id;
  const { current, legacy } = useMemo(() => demoNames(clusterId ?? ""), [clusterId]);
  const names = useHasTopic(legacy.sourceTopic, legacy) ? legacy : current;
  const exists = useHasTopic(names.sourceTopic, names);
  const hasResultTopic = useHasTopic(names.resultTopic, names);
  const isOpen = useStore(demoStore, (state) => state.isOpen);
  if (clusterId === undefined || !(exists || isOpen)) return null;
  return (
    <Suspense fallback={null}>
      <DemoPipeline names={names} exists={exists} hasResultTopic={hasResultTopic} />
    </Suspense>
  );
}
