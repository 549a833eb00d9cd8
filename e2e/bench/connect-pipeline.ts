/** The interface between the Connect benchmark and its pipelines. */
import type { RunningCluster } from "../fixtures/cluster.ts";
import { ConnectClient } from "../fixtures/connect.ts";

/** What a pipeline needs of the benchmark. */
export interface PipelineRoom {
  readonly cluster: RunningCluster;
  /** As many as there are brokers. */
  readonly replication: number;
  readonly connect: ConnectClient;
  /** Empty, and removed afterwards. */
  readonly directory: string;
}

export interface PipelineResult {
  /** Through the whole pipeline, those before the clock began too. */
  readonly records: number;
  readonly perSecond: number;
  readonly lost: number;
  readonly doubled: number;
}
