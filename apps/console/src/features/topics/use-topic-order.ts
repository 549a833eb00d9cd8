import { topicColumns } from "@vitrine/api";
import type { SortedRows } from "../../ui/table/use-sorted-rows.ts";
import { isHidden } from "./hidden-topics.ts";
import type { Row, TopicFields } from "@vitrine/api";
import { useMemo } from "react";
import { useRows } from "../../live/selectors.ts";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";

const get = (name: Exclude<keyof TopicFields, "topic_id" | "cleanup">) => (row: Row) => topicColumns.get(row, name);

/** Sort key: offline partitions, then those under min ISR, then under-replicated ones. */
function severityRank(row: Row): number {
  return (
    topicColumns.get(row, "offline") * 1e12 +
    topicColumns.get(row, "below_min_isr") * 1e6 +
    topicColumns.get(row, "urp")
  );
}

const columns: readonly SortableColumn<Row>[] = [
  { id: "name", value: get("name"), text: true },
  { id: "partitions", value: get("partitions") },
  { id: "rf", value: get("rf") },
  { id: "isr", value: severityRank },
  { id: "in_msgs", value: get("in_msgs") },
  { id: "in_bytes", value: get("in_bytes") },
  { id: "write_ts", value: get("write_ts") },
  { id: "records", value: get("records") },
  { id: "size", value: get("size") },
  { id: "groups", value: get("groups") },
  { id: "group_lag", value: get("group_lag") },
  { id: "retention", value: (row) => retentionRank(topicColumns.get(row, "retention_ms")) },
];

/** Unlimited retention sorts as the longest, and the default as the shortest. */
function retentionRank(retentionMs: number | null): number {
  return retentionMs === null ? -1 : retentionMs < 0 ? Number.POSITIVE_INFINITY : retentionMs;
}

export interface TopicFilter {
  readonly text: string;
  readonly internal: boolean;
}

const nameOf = get("name") as (row: Row) => string;

/** The names of the topics that match the filter, sorted. Recomputed on each view update (1 Hz). */
export function useTopicOrder({ text, internal }: TopicFilter): SortedRows & { total: number; hidden: number } {
  const all = useRows("topics");
  const rows = useMemo(() => (internal ? all : all.filter((row) => !isHidden(nameOf(row)))), [all, internal]);
  const matching = useMemo(() => {
    const wanted = text.trim().toLowerCase();
    return rows.filter((row) => wanted === "" || topicColumns.get(row, "name").toLowerCase().includes(wanted));
  }, [rows, text]);
  return {
    ...useSortedRows(matching, columns, nameOf, { id: "name", desc: false }),
    total: rows.length,
    hidden: all.length - rows.length,
  };
}
