/** The interface through which simulated clients use their run. */
import type { Chance } from "../seeded-random.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { HistoryOp } from "../history.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";

export interface Target {
  readonly topic: string;
  readonly partition: number;
}

export interface ClientOptions {
  /** Between two writes of a writer. */
  readonly pauseMs: readonly [number, number];
  /** Share of writers that ask for acks=1. */
  readonly weakPercent: number;
  /** Topics are compacted, records have keys that come again. */
  readonly compacts: boolean;
}

export interface ClientPorts {
  readonly cluster: Cluster;
  readonly time: VirtualTime;
  readonly chance: Chance;
  readonly history: HistoryOp[];
  readonly options: ClientOptions;
  readonly targets: readonly Target[];
  isWriting(): boolean;
  isReading(): boolean;
  broken(error: unknown): void;
  newProducerId(): number;
  busy(by: number): void;
  acknowledged(target: Target, baseOffset: number, values: readonly string[], strong: boolean): void;
  believedLeader(target: Target): number;
  isTrueLeader(target: Target, nodeId: number): boolean;
}
