import { partitionColumns } from "@vitrine/api";
import { useStore } from "zustand";
import { liveStore } from "../../live/store.ts";

/** Whether a topic, or its `partition`, has an offset above 0 in `column`. Null until the topic's view is loaded. */
export function useHasAdvanced(topic: string, column: "log_start" | "hw", partition: number | null = null) {
  return useStore(liveStore, ({ views }) => {
    const rows = Array.from(views.get(`topic:${topic}`)?.rows.values() ?? [], ({ row }) => row);
    const chosen = rows.filter((row) => partition === null || partitionColumns.get(row, "p") === partition);
    return rows.length === 0 ? null : chosen.some((row) => (partitionColumns.get(row, column) ?? 0) > 0);
  });
}
