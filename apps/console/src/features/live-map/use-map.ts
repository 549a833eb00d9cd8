import { isHiddenGroup } from "@vitrine/core";
import { groupColumns, partitionColumns } from "@vitrine/api";
import { useLayoutEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { useShallow } from "zustand/react/shallow";
import { useRowKeys, useRows } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { severityRank } from "../groups/use-group-order.ts";
import { isHidden } from "../topics/hidden-topics.ts";

export const MAP_VIEW = "topic:*";

/** The topics whose name contains `text`, and their sorted partition keys. A full name also finds an internal topic. */
export function usePartitionKeys(text: string, internal: boolean) {
  const all = useRowKeys(MAP_VIEW);
  const names = useRowKeys("topics");
  return useMemo(() => {
    const wanted = text.trim().toLowerCase();
    const topics = names
      .filter((name) => name.toLowerCase().includes(wanted) && (internal || name === text || !isHidden(name)))
      .toSorted();
    const byTopic = Map.groupBy(all, topicOfKey);
    const numberOf = (key: string) => Number(key.slice(key.lastIndexOf("/") + 1));
    const keys = topics.flatMap((topic) => byTopic.get(topic)?.toSorted((a, b) => numberOf(a) - numberOf(b)) ?? []);
    return { topics, keys };
  }, [all, names, text, internal]);
}

export function topicOfKey(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

/** The groups that consume the topics, least healthy first. They are sorted only when the set changes, to stay put. */
export function useReadingGroups(topics: readonly string[], internal: boolean): readonly string[] {
  const shown = useMemo(() => new Set(topics), [topics]);
  const groups = useRows("groups")
    .map((row) => groupColumns.fields(row))
    .filter(({ id }) => internal || !isHiddenGroup(id));
  const readers = groups.filter((group) => group.topics.some((topic) => shown.has(topic)));
  // A group's row names only its first topics, so it may read one that sorts after them.
  const possible = groups.filter(
    (group) => group.topics_count > group.topics.length && (group.topics.at(-1) ?? "") < (topics.at(-1) ?? ""),
  );
  const ids = [...readers.toSorted((a, b) => severityRank(b) - severityRank(a)), ...possible].map(({ id }) => id);
  return useMemo(() => [...new Set(ids)], [JSON.stringify(ids.toSorted())]);
}

/** Puts the partitions that these groups consume first, so that a long map does not open on empty group columns. */
export function consumedFirst(keys: readonly string[], groups: readonly string[]): readonly string[] {
  const rows = groups.flatMap((group) => liveStore.getState().views.get("groups")?.rows.get(group) ?? []);
  const topics = new Set(rows.flatMap(({ row }) => groupColumns.get(row, "topics")));
  return keys.toSorted((a, b) => Number(topics.has(topicOfKey(b))) - Number(topics.has(topicOfKey(a))));
}

/** How many of the partitions each broker leads. */
export function useLeads(keys: readonly string[], brokers: readonly number[]): readonly number[] {
  return useStore(
    liveStore,
    useShallow(({ views }) => {
      const rows = views.get(MAP_VIEW)?.rows;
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

const aroundPx = 384; // page content above and below the rows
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
