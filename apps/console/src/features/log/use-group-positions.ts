import { groupColumns, groupPartitionColumns } from "@vitrine/api";
import { useEffect, useMemo } from "react";
import { useStore } from "zustand";
import { useShallow } from "zustand/react/shallow";
import { connection } from "../../live/connection.ts";
import { useLiveView, useProblemList } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { chooseGroups, type GroupProblem, groupProblems } from "./group-choice.ts";
import type { GroupPosition } from "./group-flags.ts";

export interface TopicGroups {
  readonly groups: readonly string[];
  readonly problems: ReadonlyMap<string, GroupProblem>;
  /** The topic's groups, except those that are known to have no commits in it. */
  readonly total: number;
}

/** Subscribes to the groups that a topic's strips draw. */
export function useTopicGroups(topic: string | null): TopicGroups {
  useLiveView(topic === null ? null : "groups");
  const all = useStore(
    liveStore,
    useShallow(({ views }) =>
      [...(views.get("groups")?.rows.values() ?? [])]
        .filter(({ row }) => topic !== null && groupColumns.get(row, "topics").includes(topic))
        .map(({ row }) => groupColumns.get(row, "id")),
    ),
  );
  const uncommitted = useStore(
    liveStore,
    useShallow(({ views }) =>
      all.filter((group) => {
        const view = views.get(`group:${group}`);
        if (view?.ready !== true) return false;
        for (const { row } of view.rows.values())
          if (groupPartitionColumns.get(row, "topic") === topic && groupPartitionColumns.get(row, "committed") >= 0)
            return false;
        return true;
      }),
    ),
  );
  const list = useProblemList();
  const problems = useMemo(() => groupProblems(list), [list]);
  const { groups, watched, total } = useMemo(
    () => chooseGroups(all, problems, uncommitted),
    [all, problems, uncommitted],
  );
  useEffect(() => {
    const releases = watched.map((group) => connection.watch(`group:${group}`));
    return () => releases.forEach((release) => release());
  }, [watched]);
  return useMemo(() => ({ groups, problems, total }), [groups, problems, total]);
}

/** The positions of the groups that have committed an offset in a partition. */
export function useGroupPositions(
  { groups, problems }: TopicGroups,
  topic: string,
  partition: number,
): GroupPosition[] {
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
        .map((group, at) => ({
          group,
          committed: numbers[2 * at] ?? -1,
          lag: numbers[2 * at + 1] ?? null,
          problem: problems.get(group),
        }))
        .filter(({ committed }) => committed >= 0),
    [groups, problems, numbers],
  );
}
