import type { ViewSpec } from "./views.ts";

const OF_NODES: ReadonlySet<string> = new Set(["state_since", "disk_used", "disk_free"]);
const RATES = ["in_msgs", "in_offsets", "in_bytes"];
const OF_PARTITIONS: ReadonlySet<string> = new Set([...RATES, "log_start", "hw", "lso", "size"]);
const OF_TOPICS: ReadonlySet<string> = new Set([...RATES, "size", "records", "groups", "group_lag", "write_ts"]);

/**
 * The columns that are null in a historical view, because the metadata log does not record them. Returns null if the
 * view has no history.
 */
export function unknownColumns(view: ViewSpec): ReadonlySet<string> | null {
  switch (view.kind) {
    case "cluster":
      return OF_NODES;
    case "topics":
      return OF_TOPICS;
    case "topic":
    case "all-topics":
    case "partition":
      return OF_PARTITIONS;
    default:
      return null;
  }
}
