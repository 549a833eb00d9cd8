/** What a process supplies to its `LiveCluster`. */
import { ContainedErrors, type NodeId, type UnexpectedExits } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { MetricHistory } from "./charts/metric-history.ts";
import type { KnownNode } from "./nodes/node-tracker.ts";

export interface LiveClusterOptions {
  readonly engine: Engine;
  /** Version of Vitrine. */
  readonly version: string;
  /** Letters a-z and digits that differ at every start, for event cursors. */
  readonly run: string;
  /** The configured nodes. Dedicated controllers are not in the metadata. */
  readonly nodes?: readonly KnownNode[];
  /**
   * Voters of the metadata quorum. Default: the nodes with the role controller, by configuration or by process control.
   */
  readonly voters?: () => readonly NodeId[];
  /** Stores a day of chart data. Without it, there is no chart history. */
  readonly minutes?: MetricHistory | null;
  /** The engine represents a past point in time. */
  readonly isPast?: boolean;
  /** It is unknown whether the cluster had a quorum at that time, or was running at all. */
  readonly isQuorumUnknown?: boolean;
  /**
   * For a broker behind a gateway. Until a view other than `node` is watched, it maintains only the rows of partitions
   * that it leads, and no groups or totals. It leaves the health of groups to the gateway (PB119).
   */
  readonly isLazy?: boolean;
  /** Whether processes can be controlled through this node. */
  readonly processControl?: boolean;
  /** What this process's supervisor has recorded. The brokers report those of other hosts in their rows. */
  readonly exits?: (() => readonly UnexpectedExits[]) | undefined;
  /** The process's handler for non-fatal errors. Without it, they are counted but not logged. */
  readonly errors?: ContainedErrors;
  /** Wall clock; tests pass their own. */
  readonly nowMs?: () => number;
}

/** A source of partition positions: the local broker, the brokers' `node` views, or polling. */
export interface PositionFeed {
  /** Applies pending changes. Called before rows are read. Absent if changes apply as they arrive. */
  refresh?(): void;
  /** Once a second: rates, node reports. */
  second(nowMs: number): void;
  ages?(): ReadonlyMap<NodeId, number>;
}
