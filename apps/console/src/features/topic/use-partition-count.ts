import { topicColumns } from "@vitrine/api";
import { useRow } from "../../live/selectors.ts";

/** null: the topic is not known. */
export function usePartitionCount(topic: string): number | null {
  const row = useRow("topics", topic);
  return row === undefined ? null : topicColumns.fields(row).partitions;
}
