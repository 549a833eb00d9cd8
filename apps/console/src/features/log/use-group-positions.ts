import { groupColumns, groupPartitionColumns } from "@vitrine/api";
import { useEffect, useMemo } from "react";
import { useStore } from "zustand";
import { useShallow } from "zustand/react/shallow";
import { connection } from "../../live/connection.ts";
import { useLiveView } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import type { GroupPosition } from "./group-flags.ts";

/** Each group needs a live view of its own, with all of its partitions. */
const GROUPS_MAX = 8;

/** Subscribes to the first groups that consume a topic. */
export function useTopicGroups(topic: string | null): { readonly groups: readonly string[]; readonly total: number } {
  useLiveView(topic === null ? null : "groups");
  const all = useStore(
    liveStore,
    useShallow(({ views }) =>
      [...(views.get("groups")?.rows.values() ?? [])]
        .filter(({ row }) => topic !== null && groupColumns.get(row, "topics").includes(topic))
        .map(({ row }) => groupColumns.get(row, "id"))
        .toSorted(),
    ),
  );
  const groups = useMemo(() => all.slice(0, GROUPS_MAX), [all]);
  useEffect(() => {
    const releases = groups.map((group) => connection.watch(`group:${group}`));
    return () => releases.forEach((release) => release());
  }, [groups]);
  return { groups, total: all.length };
}

/** The positions of the groups that have committed an offset in a partition. */
export function useGroupPositions(groups: readonly string[], topic: string, partition: number): GroupPosition[] {
  const numbers = useStore(
    liveStore,
    useShallow(({ views }) =>
      groups.flatMap((group) => {
        const row = views.get(`group:${group}`)?.rows.get(`${topic}/${partition}`)?.row;
        if (row === undefined) return [null, null];
        return [groupPartitionColumns.get(row, "committed"), groupPartitionColumns.get(row, "lag")];
      }),
    ),
  );
  return useMemo(
    () =>
      groups
        .map((group, at) => ({ group, committed: numbers[2 * at] ?? -1, lag: numbers[2 * at + 1] ?? null }))
        .filter(({ committed }) => committed >= 0),
    [groups, numbers],
  );
}
