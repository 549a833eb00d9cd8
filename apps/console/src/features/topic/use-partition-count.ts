import { topicColumns } from "@vitrine/api";
import { useRow } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { isHidden } from "../topics/hidden-topics.ts";

/** null: the topic is not known. */
export function usePartitionCount(topic: string): number | null {
  const row = useRow("topics", topic);
  return row === undefined ? null : topicColumns.fields(row).partitions;
}

/** null: the topic is not known, or is internal. */
export function userPartitionCount(topic: string): number | null {
  const row = liveStore.getState().views.get("topics")?.rows.get(topic)?.row;
  return row === undefined || isHidden(topic) ? null : topicColumns.fields(row).partitions;
}

/** Whether a copy keeps its partition by default. Another topic's records may have been placed by another hash. */
export function useKeepsPartition(source: string, target: string): boolean {
  const [count, row] = [usePartitionCount(source), useRow("topics", target)];
  const fields = row && topicColumns.fields(row);
  return source === target || (fields?.partitions === count && fields.records === 0);
}
