/**
 * `vitrine/react`: hooks that expose a cluster's records, topics, groups and SQL tables as component state. Each takes
 * the result of `connect()`; call that once, outside the component.
 */
import { useEffect, useRef, useState } from "react";
import type {
  Cluster,
  ConnectionStatus,
  GroupState,
  RecordsClient,
  TopicState,
  WatchTableOptions,
} from "./browser-types.ts";

export * from "./react-records.ts";

/** Returns all topics, sorted by name. Empty until they have loaded. */
export function useTopics(cluster: Cluster): readonly TopicState[] {
  const [topics, setTopics] = useState<readonly TopicState[]>([]);
  useEffect(() => cluster.watchTopics(setTopics), [cluster]);
  return topics;
}

/** Returns all consumer groups, sorted by id. Empty until they have loaded. */
export function useGroups(cluster: Cluster): readonly GroupState[] {
  const [groups, setGroups] = useState<readonly GroupState[]>([]);
  useEffect(() => cluster.watchGroups(setGroups), [cluster]);
  return groups;
}

/** Returns the rows of a SQL table, in no particular order, as they change. Empty until they have loaded. */
export function useTable<Row = Record<string, unknown>>(
  cluster: Cluster,
  name: string,
  options: WatchTableOptions = {},
): readonly Row[] {
  const [rows, setRows] = useState<readonly Row[]>([]);
  const latest = useRef(options);
  useEffect(() => {
    latest.current = options;
  });
  useEffect(() => {
    let wasCurrent = false;
    const stop = cluster.watchTable<Row>(name, (current) => setRows(current), {
      ...latest.current,
      onCurrent(isCurrent) {
        wasCurrent = isCurrent;
        latest.current.onCurrent?.(isCurrent);
      },
      ...(latest.current.onError && { onError: (problem) => latest.current.onError?.(problem) }),
    });
    return () => {
      stop();
      setRows([]);
      if (wasCurrent) latest.current.onCurrent?.(false);
    };
  }, [cluster, name]);
  return rows;
}

/**
 * Returns the connection state and the reason for the last disconnect. A connected page can still be behind, so use
 * `isCurrent` of `useFeed` or `useLatest` to show whether it is up to date.
 */
export function useStatus(cluster: RecordsClient): ConnectionStatus {
  const [status, setStatus] = useState<ConnectionStatus>({ state: "connecting", reason: null });
  useEffect(() => cluster.onStatus(setStatus), [cluster]);
  return status;
}
