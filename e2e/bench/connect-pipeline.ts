/** The interface between the Connect benchmark and its pipelines. */
import type { RunningCluster } from "../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../fixtures/connect/connect.ts";

export interface PipelineContext {
  readonly cluster: RunningCluster;
  /** Equal to the number of brokers. */
  readonly replication: number;
  readonly connect: ConnectClient;
  /** Empty, and removed afterwards. */
  readonly directory: string;
}

export interface PipelineResult {
  /** The total, including the warm-up. */
  readonly records: number;
  readonly perSecond: number;
  readonly lost: number;
  readonly duplicated: number;
}
