import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { StateRestoreListener } from "../api/config.ts";
import type { TopologyPlan } from "../core/plan.ts";
import type { CacheBudget } from "../core/state.ts";
import type { StatusCollector } from "../status/status-collector.ts";
import type { Log } from "./log.ts";
import type { RecordCollector } from "./record-collector.ts";
import type { Settings } from "./settings.ts";
import type { StateDirectory } from "../state/state-directory.ts";
import type { FlowGraph } from "../watermarks/flow-graph.ts";

/** What `KafkaStreams` provides. It outlives an instance that is replaced after an error. */
export interface Application {
  readonly engine: Engine;
  /** Other applications in this process use the engine, and need their share of the thread. */
  readonly isEngineShared: boolean;
  readonly plan: TopologyPlan;
  readonly flows: FlowGraph;
  readonly settings: Settings;
  readonly log: Log;
  readonly directory: StateDirectory;
  readonly status: StatusCollector;
  /** Where this instance serves interactive queries. */
  readonly endpoint: string | null;
  isPaused(): boolean;
  restoreListener(): StateRestoreListener | null;
  onRunning(isRunning: boolean): void;
  /** An error that the instance recovers from. */
  onRetry(error: unknown): void;
}

/** What the parts of an instance share. */
export interface InstanceContext extends Application {
  readonly collector: RecordCollector;
  readonly cacheBudget: CacheBudget;
  /** Fires when the instance has released its tasks. Nothing may touch them afterwards. */
  readonly stopped: AbortSignal;
  /** Ends the main loop's wait. */
  readonly wake: () => void;
  /** As `TaskHost.isTurnOver`. */
  readonly isTurnOver: () => boolean;
  /** Makes the main loop discard all uncommitted work. It stops too, unless the error is recoverable. */
  readonly fail: (error: unknown) => void;
  /** A changelog or a global store's topic, as it was last known. */
  stateTopic(name: string): TopicInfo;
  globalStore(name: string): unknown;
}
