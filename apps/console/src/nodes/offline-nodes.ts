import { isUnavailable, nodeColumns } from "@vitrine/api";
import { useMemo } from "react";
import { useStore } from "zustand";
import { liveStore } from "../live/store.ts";

/** The ids of the offline nodes. The set keeps its identity until its members change. */
export function useOfflineNodes(): ReadonlySet<number> {
  const text = useStore(liveStore, ({ views }) => {
    let ids = "";
    for (const { row } of views.get("cluster")?.rows.values() ?? [])
      if (isUnavailable(nodeColumns.get(row, "state"))) ids += `${nodeColumns.get(row, "id")},`;
    return ids;
  });
  return useMemo(
    () =>
      new Set(
        text
          .split(",")
          .filter((id) => id !== "")
          .map(Number),
      ),
    [text],
  );
}
