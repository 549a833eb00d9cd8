import { replicasOf, partitionColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import type { OffsetWindow } from "../../replicas/offset-window.ts";
import { replicaState } from "../../replicas/replica-state.ts";
import type { ReplicaState } from "../../replicas/replica-state.ts";

/** A partition's replica positions by column. All fields are numeric, so that they can be interpolated. */
export interface RowPositions {
  /** The log end offset per column; -1 if there is no replica or its offset is unknown. */
  readonly ends: readonly number[];
  /** The durable end offset per column. */
  readonly durable: readonly number[];
  /** -1 if unknown. */
  readonly highWatermark: number;
  /** Column of the leader; -1: none, or it is offline. */
  readonly leader: number;
  /** The displayed offset range, `[from, to)`. */
  readonly from: number;
  readonly to: number;
}

/** A partition as the map shows it. */
export interface MapRow {
  readonly positions: RowPositions;
  /** By column; null: no replica there. */
  readonly states: readonly (ReplicaState | null)[];
  /**
   * By column, the lag of a replica that is offline or out of sync; otherwise 0. The positions of ISR members differ
   * all the time, because they are reported at different moments.
   */
  readonly lags: readonly number[];
}

/** Reads a row of `topic:*` or `topic:NAME` into the columns of these brokers, on the scale of its topic. */
export function mapRowOf(
  row: Row,
  brokers: readonly number[],
  offline: ReadonlySet<number>,
  window: OffsetWindow,
): MapRow {
  const ends = brokers.map(() => -1);
  const durable = brokers.map(() => -1);
  const states = brokers.map((): ReplicaState | null => null);
  const lags = brokers.map(() => 0);
  for (const replica of replicasOf(row)) {
    const column = brokers.indexOf(replica.node);
    if (column < 0) continue;
    ends[column] = replica.logEnd ?? -1;
    durable[column] = Math.min(replica.durableEnd ?? -1, replica.logEnd ?? -1);
    states[column] = replicaState({ ...replica, offline: offline.has(replica.node) });
    if (states[column] === "offline" || states[column] === "catching-up") lags[column] = replica.lag ?? 0;
  }
  const highWatermark = partitionColumns.get(row, "hw");
  const leader = states.indexOf("leader");
  return { positions: { ends, durable, highWatermark, leader, ...window }, states, lags };
}
