import { partitionColumns, type TopicFields } from "@vitrine/api";
import { useRows } from "../../live/selectors.ts";

/**
 * A topic's row has sums that are up to a second old. This replaces them with those of the partitions that its page
 * shows, and so renders up to four times a second.
 */
export function usePartitionSums(fields: TopicFields): TopicFields {
  const partitions = useRows(`topic:${fields.name}`);
  if (partitions.length !== fields.partitions) return fields;
  const sum = (column: "in_msgs" | "in_bytes" | "size" | "hw" | "log_start") =>
    partitions.reduce((total, partition) => total + partitionColumns.get(partition, column), 0);
  const records = sum("hw") - sum("log_start");
  return { ...fields, in_msgs: sum("in_msgs"), in_bytes: sum("in_bytes"), size: sum("size"), records };
}
