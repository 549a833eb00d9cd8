import { isHiddenGroup } from "@vitrine/core";
import { groupColumns, type GroupFields, partitionColumns, topicColumns } from "@vitrine/api";
import { useLayoutEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { useShallow } from "zustand/react/shallow";
import { useRowKeys, useRows } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { severityRank } from "../groups/use-group-order.ts";
import { isHidden } from "../topics/hidden-topics.ts";
import { partitionOfKey, topicOfKey } from "./map-lines.ts";
import { countReplicas, type ReplicaCounts } from "./replica-counts.ts";
import { countOutOfOrder, holdRanks, orderTopics, rankTopics, type TopicRanks } from "./topic-order.ts";

export const MAP_VIEW = "topic:*";

/**
 * The topics whose name contains `text`, and their partition keys, in the map's order. A full name also finds an
 * internal topic. The order is kept until `sortAgain` is called, which would move up `outOfOrder` topics.
 */
export function usePartitionKeys(text: string, internal: boolean) {
  const all = useRowKeys(MAP_VIEW);
  const rows = useRows("topics");
  const current = useMemo(
    () =>
      rankTopics(
        rows.map((row) => topicColumns.fields(row)),
        Date.now(),
      ),
    [rows],
  );
  const [held, setHeld] = useState<TopicRanks>(current);
  const ranks = holdRanks(held, current);
  if (ranks !== held) setHeld(ranks);
  const shown = useMemo(() => {
    const wanted = text.trim().toLowerCase();
    const names = [...ranks.keys()].filter(
      (name) => name.toLowerCase().includes(wanted) && (internal || name === text || !isHidden(name)),
    );
    const topics = orderTopics(names, ranks);
    const byTopic = Map.groupBy(all, topicOfKey);
    const byNumber = (a: string, b: string) => Number(partitionOfKey(a)) - Number(partitionOfKey(b));
    return { topics, keys: topics.flatMap((topic) => byTopic.get(topic)?.toSorted(byNumber) ?? []) };
  }, [all, ranks, text, internal]);
  return { ...shown, outOfOrder: countOutOfOrder(shown.topics, current), sortAgain: () => setHeld(current) };
}

/**
 * The groups that consume the topics: the least healthy first, then those of the uppermost topics. They are sorted only
 * when the topics or the set of groups change, to stay put.
 */
export function useReadingGroups(topics: readonly string[], internal: boolean): readonly string[] {
  const positions = useMemo(() => new Map(topics.map((topic, at) => [topic, at])), [topics]);
  const lastName = useMemo(() => topics.toSorted().at(-1) ?? "", [topics]);
  const groups = useRows("groups")
    .map((row) => groupColumns.fields(row))
    .filter(({ id }) => internal || !isHiddenGroup(id));
  const positionOf = (group: GroupFields) => Math.min(...group.topics.map((topic) => positions.get(topic) ?? Infinity));
  const readers = groups
    .filter((group) => positionOf(group) < Infinity)
    .toSorted((a, b) => severityRank(b) - severityRank(a) || positionOf(a) - positionOf(b));
  // A group's row names only its first topics, so it may read one that sorts after them.
  const possible = groups.filter(
    (group) => group.topics_count > group.topics.length && (group.topics.at(-1) ?? "") < lastName,
  );
  const ids = [...readers, ...possible].map(({ id }) => id);
  return useMemo(() => [...new Set(ids)], [topics, JSON.stringify(ids.toSorted())]);
}

export function useReplicaCounts(keys: readonly string[], offline: ReadonlySet<number>): ReplicaCounts {
  const version = useStore(liveStore, ({ views }) => views.get(MAP_VIEW)?.version);
  return useMemo(() => {
    const rows = liveStore.getState().views.get(MAP_VIEW)?.rows;
    return countReplicas(
      keys.map((key) => rows?.get(key)?.row).filter((row) => row !== undefined),
      offline,
    );
  }, [keys, offline, version]);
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

const aroundPx = 344; // page content above and below the rows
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
