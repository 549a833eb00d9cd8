import { isHiddenGroup } from "@vitrine/core";
import { groupColumns, nodeColumns, partitionColumns } from "@vitrine/api";
import { useEffect, useLayoutEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { useShallow } from "zustand/react/shallow";
import { useRowKeys } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { isHidden } from "../topics/hidden-topics.ts";
import { HighWatermarkTracker } from "./high-watermark-tracker.ts";

/** Which partitions the map shows. */
export interface MapFilter {
  /** A substring of the topic name. */
  readonly text: string;
  readonly internal: boolean;
}

/** Partition keys, sorted by topic and number. If `topic` is set, the keys are partition numbers. */
export function usePartitionKeys(view: string, topic: string | null, { text, internal }: MapFilter): readonly string[] {
  const keys = useRowKeys(view);
  const topics = useRowKeys("topics");
  return useMemo(() => {
    if (topic !== null) return keys.toSorted((a, b) => Number(a) - Number(b));
    const hidden = new Set(internal ? [] : topics.filter(isHidden));
    const wanted = text.trim().toLowerCase();
    return keys
      .map((key) => ({ key, topic: topicOfKey(key), partition: Number(key.slice(key.lastIndexOf("/") + 1)) }))
      .filter((mapRow) => !hidden.has(mapRow.topic) && mapRow.topic.toLowerCase().includes(wanted))
      .toSorted((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
      .map(({ key }) => key);
  }, [keys, topics, topic, text, internal]);
}

export function topicOfKey(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

/** The ids of all brokers, including offline ones. */
export function useBrokerIds(): readonly number[] {
  return useStore(
    liveStore,
    useShallow(({ views }) =>
      [...(views.get("cluster")?.rows.values() ?? [])]
        .filter(({ row }) => nodeColumns.get(row, "roles").includes("broker"))
        .map(({ row }) => nodeColumns.get(row, "id"))
        .toSorted((a, b) => a - b),
    ),
  );
}

/**
 * The groups that consume `topic` (null: any topic), highest lag first. They are sorted only when the set changes, so
 * that columns do not jump.
 */
export function useReadingGroups(topic: string | null, { internal }: MapFilter): readonly string[] {
  const groups = () =>
    [...(liveStore.getState().views.get("groups")?.rows.values() ?? [])].filter(({ row }) => {
      const topics = groupColumns.get(row, "topics");
      return topic === null
        ? topics.length > 0 && (internal || !isHiddenGroup(groupColumns.get(row, "id")))
        : topics.includes(topic);
    });
  const ids = useStore(
    liveStore,
    useShallow(() =>
      groups()
        .map(({ row }) => groupColumns.get(row, "id"))
        .toSorted(),
    ),
  );
  return useMemo(() => {
    const lags = new Map(groups().map(({ row }) => [groupColumns.get(row, "id"), groupColumns.get(row, "lag") ?? 0]));
    return ids.toSorted((a, b) => (lags.get(b) ?? 0) - (lags.get(a) ?? 0));
  }, [ids]);
}

/** How many of the partitions each broker leads. */
export function useLeads(view: string, keys: readonly string[], brokers: readonly number[]): readonly number[] {
  return useStore(
    liveStore,
    useShallow(({ views }) => {
      const rows = views.get(view)?.rows;
      const byBroker = new Map(brokers.map((id) => [id, 0]));
      for (const key of keys) {
        const row = rows?.get(key)?.row;
        const leader = row === undefined ? -1 : partitionColumns.get(row, "leader");
        const count = byBroker.get(leader);
        if (count !== undefined) byBroker.set(leader, count + 1);
      }
      return [...byBroker.values()];
    }),
  );
}

/** Tracks high watermarks while the map is mounted. */
export function useHighWatermarks(view: string): HighWatermarkTracker {
  const ends = useMemo(() => new HighWatermarkTracker(), [view]);
  useEffect(() => {
    const update = () => {
      const state = liveStore.getState().views.get(view);
      if (state !== undefined) ends.update(state);
    };
    update();
    return liveStore.subscribe(update);
  }, [view, ends]);
  return ends;
}

const aroundPx = 330; // page content above and below the rows
const minPx = 240;

/** The element's width, and the window height available for rows. */
export function useAvailableSize(ref: React.RefObject<HTMLElement | null>): {
  readonly width: number;
  readonly height: number;
} {
  const [size, setSize] = useState({ width: 0, height: minPx });
  useLayoutEffect(() => {
    const element = ref.current;
    if (!element) return undefined;
    const measure = () =>
      setSize({ width: element.clientWidth, height: Math.max(minPx, globalThis.innerHeight - aroundPx) });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    addEventListener("resize", measure);
    measure();
    return () => {
      observer.disconnect();
      removeEventListener("resize", measure);
    };
  }, [ref]);
  return size;
}
