import { nodeColumns } from "@vitrine/api";
import { useMemo } from "react";
import { useRowKeys } from "../live/selectors.ts";
import { liveStore } from "../live/store.ts";

/** The sorted broker ids. A process never changes its roles, so they are read only when the node list changes. */
export function useBrokerIds(): readonly string[] {
  const keys = useRowKeys("cluster");
  return useMemo(() => {
    const rows = liveStore.getState().views.get("cluster")?.rows;
    const isBroker = (key: string) => {
      const row = rows?.get(key)?.row;
      return row !== undefined && nodeColumns.get(row, "roles").includes("broker");
    };
    return keys.filter(isBroker).toSorted((a, b) => Number(a) - Number(b));
  }, [keys]);
}
