/** What a page needs to notice that records which it has loaded no longer exist. */
import { partitionColumns, topicColumns, type TopicViewInfo } from "@vitrine/api";
import { useState } from "react";
import { useStore } from "zustand";
import { useLiveView } from "../../live/selectors.ts";
import { type LiveState, liveStore } from "../../live/store.ts";

/** The log start offset by partition. Records before it have been deleted. */
export type LogStarts = ReadonlyMap<number, number>;

export const NO_LOG_STARTS: LogStarts = new Map();

/** A recreated topic has a new id, and reuses the offsets. Null if the topic is not listed. */
export function useTopicId(topic: string): string | null {
  return useStore(liveStore, (state) => topicIdOf(state, topic));
}

/** Lists only the partitions with deleted records. The map changes only when a log start or the topic's id does. */
export function useLogStarts(topic: string): LogStarts {
  useLiveView(`topic:${topic}`);
  const topicId = useTopicId(topic);
  // Text can be compared, so the rates and end offsets in the same rows cause no render.
  const reported = useStore(liveStore, (state) => JSON.stringify(reportedStarts(state, topic)));
  const [known, setKnown] = useState({ topicId, reported: "[]", starts: NO_LOG_STARTS });
  if (known.topicId === topicId && known.reported === reported) return known.starts;
  // A partition without a leader may report nothing, which must not bring its deleted records back.
  const earlier = known.topicId === topicId ? known.starts : NO_LOG_STARTS;
  const merged = new Map([...earlier, ...(JSON.parse(reported) as [number, number][])]);
  const starts = new Map([...merged].filter(([, offset]) => offset > 0));
  setKnown({ topicId, reported, starts });
  return starts;
}

export function isDeleted({ partition, offset }: { partition: number; offset: number }, starts: LogStarts): boolean {
  return offset < (starts.get(partition) ?? 0);
}

function topicIdOf({ views }: LiveState, topic: string): string | null {
  const row = views.get("topics")?.rows.get(topic)?.row;
  return row === undefined ? null : topicColumns.get(row, "topic_id");
}

function reportedStarts(state: LiveState, topic: string): [partition: number, offset: number][] {
  const view = state.views.get(`topic:${topic}`);
  // The two views are updated at different times, and this one may still describe a deleted topic of the same name.
  if (view === undefined || (view.info as Partial<TopicViewInfo> | null)?.topic_id !== topicIdOf(state, topic))
    return [];
  return Array.from(view.rows.values(), ({ row }) => row)
    .filter((row) => partitionColumns.get(row, "positions_epoch") >= 0)
    .map((row) => [partitionColumns.get(row, "p"), partitionColumns.get(row, "log_start")]);
}
