import type { Logger, Random } from "@vitrine/core";
import type { CompileTopicRegex } from "@vitrine/coordinators/group";
import type { LogStore } from "@vitrine/storage/log";
import type { ScramKeys } from "@vitrine/metadata";
import type { RaftConfig } from "@vitrine/raft";
import type { BrokerConfig } from "./config/config.ts";
import type { BatchChecks, Clock, PeerNetwork, Scheduler } from "./ports.ts";

/** Everything that a node needs from outside: its configuration and its ports. */
export interface BrokerOptions {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly network: PeerNetwork;
  readonly store: LogStore;
  readonly random: Random;
  readonly logger?: Logger;
  /** If absent, batches are decompressed on this thread between turns, which suits nodes that receive no writes. */
  readonly batchChecks?: BatchChecks;
  /** Hash functions for SCRAM credentials. Without them this node cannot set credentials. */
  readonly scramKeys?: ScramKeys;
  /** Compiles the RE2 regular expressions of subscriptions. Without it they are rejected. */
  readonly compileTopicRegex?: CompileTopicRegex;
  /** Why this broker could not use the TLS stores in these dynamic settings; null if it could. */
  readonly tlsStoreError?: (dynamic: ReadonlyMap<string, string>) => string | null;
  /**
   * How many partitions apply a metadata change in one turn. The simulator uses a small value to expose intermediate
   * states.
   */
  readonly changesPerTurn?: number;
  /** How many records of one metadata batch a turn replays. The simulator uses small values here too. */
  readonly metadataRecordsPerTurn?: number;
  /** How many keys the tables of conditional writes may hold. The simulator also uses small values. */
  readonly conditionKeysMax?: number;
  /** The simulator retains few records below a snapshot, so that returning nodes must download one. */
  readonly raftLimits?: Partial<RaftConfig["limits"]>;
  /** `vitrine recover` with this node's path, for messages. */
  readonly recoverCommand?: string | undefined;
  /** False while the installation is replaced or missing, which makes this broker unfit to lead. Default: true. */
  readonly canLoadCode?: () => boolean;
  /** The node runs on a copy of another node's directory, and stays out of the cluster. The log has the message too. */
  readonly onStandby?: ((message: string) => void) | undefined;
  /** The broker cannot continue (fail-stop or a broken invariant), and the process must exit. */
  readonly onFatal?: (reason: string) => void;
}
