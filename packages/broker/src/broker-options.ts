import type { Random } from "@vitrine/core";
import type { CompileTopicRegex } from "@vitrine/group-coordinator";
import type { LogStore } from "@vitrine/log";
import type { ScramKeys } from "@vitrine/metadata";
import type { BrokerConfig } from "./config.ts";
import type { BatchChecks, Clock, PeerNetwork, Scheduler } from "./ports.ts";
import type { Logger } from "./runtime.ts";

/** All that a node needs from outside: what it is, and its ports. */
export interface BrokerOptions {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly network: PeerNetwork;
  readonly store: LogStore;
  readonly random: Random;
  readonly logger?: Logger;
  /** Without it batches are unpacked in this thread, between turns: right for nodes to which nobody writes. */
  readonly batchChecks?: BatchChecks;
  /** Hash functions for SCRAM credentials; without them none can be set here. */
  readonly scramKeys?: ScramKeys;
  /** Reads the regular expressions of subscriptions (RE2's); without it they are refused. */
  readonly compileTopicRegex?: CompileTopicRegex;
  /** Partitions that take up a change of metadata in one turn; the simulator has it small, so that it sees what is in between. */
  readonly changesPerTurn?: number;
  /** The broker cannot go on (fail-stop, broken invariant): the process must end. */
  readonly onFatal?: (reason: string) => void;
}
