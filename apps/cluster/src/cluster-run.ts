/** One attempt to start a cluster, in one process or in several. */
import type { AttachedSpec } from "./attached-specs.ts";
import type { DataDirectory } from "./data-directory.ts";
import type { Stop } from "./end-with.ts";
import type { DeclaredState } from "./init/declared-state.ts";
import type { ListenerPlan } from "./listener-plan.ts";
import type { ClusterPorts } from "./ports.ts";
import type { Progress } from "./progress.ts";
import type { UpOptions } from "./up-options.ts";

/** Everything that is resolved before a cluster's processes start. */
export interface Run {
  readonly options: UpOptions;
  /** Attached Apache Kafka clusters that the gateway also serves. */
  readonly attached: readonly AttachedSpec[];
  /** State to create before the cluster is reported as ready. */
  readonly declared: DeclaredState | null;
  readonly directory: DataDirectory;
  readonly ports: ClusterPorts;
  readonly listeners: ListenerPlan | null;
  readonly progress: Progress;
  readonly startedAtMs: number;
  readonly stop: Stop;
  /** Registers how to stop what this attempt has started. */
  readonly onStop: (stopAll: () => Promise<void>) => void;
}

export interface StartFailure {
  readonly sentence: string;
  /** A broker was ready before the start failed, so it may have acknowledged records. */
  readonly hasServed: boolean;
  /** The cause is in the logs and not in the message. */
  readonly needsLogs: boolean;
}
