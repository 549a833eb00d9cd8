import type { ViewSpec } from "./views.ts";

const OF_NODES: ReadonlySet<string> = new Set(["state_since", "disk_used", "disk_free"]);
const OF_PARTITIONS: ReadonlySet<string> = new Set(["log_start", "hw", "lso", "size", "in_msgs", "in_bytes"]);
const OF_TOPICS: ReadonlySet<string> = new Set([
  "in_msgs",
  "in_bytes",
  "size",
  "records",
  "groups",
  "group_lag",
  "write_ts",
]);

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
