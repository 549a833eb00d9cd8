import type {
  ClientsViewInfo,
  ClusterInfo,
  GroupViewInfo,
  PartitionViewInfo,
  ProblemList,
  TopicViewInfo,
  Row,
  TransactionsViewInfo,
  ViewEvent,
} from "@vitrine/api";
import { useEffect, useMemo } from "react";
import { useStore } from "zustand";
import { serverNow } from "./clock.ts";
import { connection } from "./connection.ts";
import { eventLog } from "./event-log.ts";
import { liveStore } from "./store.ts";
import type { LinkState } from "./store.ts";

/**
 * Subscribes to a view, unless `name` is null, while the component is mounted. Returns whether its snapshot has
 * arrived.
 */
export function useLiveView(name: string | null): boolean {
  useEffect(() => (name === null ? undefined : connection.watch(name)), [name]);
  return useStore(liveStore, ({ views }) => name !== null && views.get(name)?.ready === true);
}

/** One row by key. Re-renders only when that row changes. */
export function useRow(view: string, key: string): Row | undefined {
  useStore(liveStore, ({ views }) => views.get(view)?.rows.get(key)?.version ?? -1);
  return liveStore.getState().views.get(view)?.rows.get(key)?.row;
}

/** A table's `useRow` hook for the rows of a view. */
export function fieldsHook<Fields>(view: string, columns: { fields(row: Row): Fields }) {
  return function useFields(key: string): Fields | undefined {
    const row = useRow(view, key);
    return row === undefined ? undefined : columns.fields(row);
  };
}

const noKeys: readonly string[] = [];

/** A view's row keys. The array changes only when a row is added or removed. */
export function useRowKeys(view: string): readonly string[] {
  const version = useStore(liveStore, ({ views }) => views.get(view)?.membershipVersion ?? -1);
  return useMemo(
    () => (version < 0 ? noKeys : [...(liveStore.getState().views.get(view)?.rows.keys() ?? [])]),
    [view, version],
  );
}

/** All rows of a view. The array changes whenever any row does, so use it only for 1 Hz views. */
export function useRows(view: string): readonly Row[] {
  const version = useStore(liveStore, ({ views }) => views.get(view)?.version ?? -1);
  return useMemo(
    () => (version < 0 ? [] : Array.from(liveStore.getState().views.get(view)?.rows.values() ?? [], ({ row }) => row)),
    [view, version],
  );
}

/** `info` of the cluster view; null before the first frame. */
export function useClusterInfo(): ClusterInfo | null {
  return useInfo("cluster", isClusterInfo);
}

/** The server's problem list; null before the first frame and in historical views. */
export function useProblemList(): ProblemList | null {
  return useInfo("problems", (info): info is ProblemList => isObject(info) && "problems" in info);
}

/** `info` of a group's view: its summary, members and lag history; null before the first frame. */
export function useGroupInfo(group: string): GroupViewInfo | null {
  return useInfo(`group:${group}`, isGroupInfo);
}

/** `info` of a topic's view; null before the first frame. */
export function useTopicInfo(topic: string): Partial<TopicViewInfo> | null {
  return useInfo(`topic:${topic}`, isObject);
}

/** `info` of one partition's view; null before the first frame. */
export function usePartitionInfo(topic: string, partition: number): Partial<PartitionViewInfo> | null {
  return useInfo(`partition:${topic}/${partition}`, isObject);
}

/** `info` of the clients view; null before the first frame. */
export function useClientsInfo(): Partial<ClientsViewInfo> | null {
  return useInfo("clients", isObject);
}

/** `info` of the transactions view; null until the coordinators have been polled. */
export function useTransactionsInfo(): TransactionsViewInfo | null {
  return useInfo("transactions", isTransactionsInfo);
}

/** The server's time, rounded down to seconds, for displaying ages. It stops while the view is paused. */
export function useServerSecond(): number {
  return useStore(liveStore, () => Math.floor(serverNow() / 1_000) * 1_000);
}

/** A view's `info`, or null if it fails the type guard. */
function useInfo<T>(view: string, is: (info: unknown) => info is T): T | null {
  useStore(liveStore, ({ views }) => views.get(view)?.infoVersion ?? -1);
  const info: unknown = liveStore.getState().views.get(view)?.info;
  return is(info) ? info : null;
}

// Only the gateway writes `info`, so checking distinctive fields is enough.
function isClusterInfo(info: unknown): info is ClusterInfo {
  return isObject(info) && "verdict" in info && "counts" in info;
}

function isGroupInfo(info: unknown): info is GroupViewInfo {
  return isObject(info) && "members" in info && "history" in info;
}

function isTransactionsInfo(info: unknown): info is TransactionsViewInfo {
  return isObject(info) && "held" in info && "unavailable" in info;
}

function isObject(info: unknown): info is object {
  return typeof info === "object" && info !== null;
}

/** The retained events, oldest first. The array changes when an event arrives. */
export function useEvents(): readonly ViewEvent[] {
  const total = useStore(liveStore, (state) => state.eventTotal);
  return useMemo(() => (total < 0 ? [] : [...eventLog.items]), [total]);
}

export function useLinkState(): LinkState {
  return useStore(liveStore, ({ link }) => link);
}

/** The state of the freshness indicator, without regard to the age of the data. */
export function useFreshness(): "live" | "paused" | "stale" | "connecting" {
  return useStore(liveStore, ({ paused, link }) =>
    paused ? "paused" : link.state === "open" ? "live" : link.state === "connecting" ? "connecting" : "stale",
  );
}

/** Milliseconds since the gateway's last contact with a node, as of the last clock frame; null if unknown. */
export function useNodeAge(node: number): number | null {
  return useStore(liveStore, ({ ages }) => ages.get(node) ?? null);
}
