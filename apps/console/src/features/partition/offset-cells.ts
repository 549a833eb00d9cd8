import { partitionColumns, replicasOf } from "@vitrine/api";
import type { ReplicaFields, Row } from "@vitrine/api";

/** An offset in a replica: on its disk, in its log and not yet on disk, not there yet, or deleted. */
export type OffsetCell = "disk" | "log" | "none" | "deleted";

export interface ReplicaCells {
  readonly replica: ReplicaFields;
  readonly cells: readonly OffsetCell[];
}

export interface OffsetGrid {
  /** Offset of the first cell. */
  readonly from: number;
  /** The position as a fraction of the width; null if it is unknown or before the first cell. */
  readonly highWatermark: number | null;
  readonly replicas: readonly ReplicaCells[];
}

const cells = 40;
/** The window advances in steps, so that cells visibly fill instead of scrolling. */
const step = 10;

/** The last offsets of a partition, in each of its replicas. */
export function offsetGrid(row: Row): OffsetGrid {
  const replicas = replicasOf(row);
  const logStart = partitionColumns.get(row, "log_start");
  const hw = partitionColumns.get(row, "hw");
  const end = Math.max(0, hw, ...replicas.map(({ logEnd }) => logEnd ?? 0));
  const from = Math.max(0, Math.ceil((end + 1) / step) * step - cells);
  const stateOf = (offset: number, { logEnd, durableEnd }: ReplicaFields): OffsetCell => {
    if (offset >= (logEnd ?? 0)) return "none";
    if (offset < logStart) return "deleted";
    return offset < (durableEnd ?? 0) ? "disk" : "log";
  };
  return {
    from,
    highWatermark: hw < from ? null : (hw - from) / cells,
    replicas: replicas.map((replica) => ({
      replica,
      cells: Array.from({ length: cells }, (_, at) => stateOf(from + at, replica)),
    })),
  };
}
