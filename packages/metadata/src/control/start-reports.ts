/** What starting brokers have reported about their logs (M150 to M156). Not persisted. */
import { type NodeId, type PartitionIndex, partitionKey, type Uuid } from "@vitrine/core";
import type { StartedLog, StartReport } from "@vitrine/protocol/types";
import { type LogEnd, mostCompleteFirst } from "./log-ends.ts";

export interface StartedEnd extends LogEnd {
  /** The newest epochs that have records, each with its start offset. */
  readonly epochs: StartedLog[3];
}

export class Start {
  readonly incarnationId: Uuid;
  readonly reportedAtMs: number;
  /** When its earlier incarnation was fenced, or else when this one reported. */
  readonly downSinceMs: number;
  /** Whether neither its own disk nor a peer's log shows a loss. */
  isIntact: boolean;
  lastRequestMs: number;
  /** Until it is registered, it has no roles and its logs do not change. */
  registeredAtMs: number | null = null;
  readonly #ends = new Map<string, StartedLog>();

  constructor(
    logs: NonNullable<StartReport["logs"]>,
    facts: Pick<Start, "incarnationId" | "reportedAtMs" | "downSinceMs" | "isIntact">,
  ) {
    this.incarnationId = facts.incarnationId;
    this.reportedAtMs = facts.reportedAtMs;
    this.lastRequestMs = facts.reportedAtMs;
    this.downSinceMs = facts.downSinceMs;
    this.isIntact = facts.isIntact;
    for (const [topicId, ofTopic] of logs)
      for (const log of ofTopic) this.#ends.set(partitionKey(topicId, log[0]), log);
  }

  /** A log that the broker does not have counts as empty. */
  endOf(topicId: Uuid, partition: PartitionIndex): StartedEnd {
    const [, logEndOffset = 0, highWatermark = 0, epochs = []] = this.#ends.get(partitionKey(topicId, partition)) ?? [];
    return { logEndOffset, highWatermark, epochs, latestEpoch: epochs.at(-1)?.[0] ?? -1 };
  }
}

/** A replica that stayed eligible without a comparison, because the other eligible ones were down. */
export interface UnverifiedReplica {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
  readonly brokerId: NodeId;
  readonly leaderEpoch: number;
  readonly end: StartedEnd;
  readonly absent: readonly NodeId[];
}

export class StartReports {
  /** The latest of each broker. */
  readonly byBroker = new Map<NodeId, Start>();
  readonly fencedAtMs = new Map<NodeId, number>();
  /** By `partitionKey`. */
  readonly unverified = new Map<string, UnverifiedReplica>();
}

export function isAhead(log: StartedEnd, other: StartedEnd): boolean {
  // A log that retention has emptied has no epochs.
  if (log.logEndOffset === other.logEndOffset && other.latestEpoch < 0) return false;
  return mostCompleteFirst([other, log])[0] === log;
}

/** Whether a log has every record of the other, and more. Logs with one epoch at an offset agree up to it (KIP-279). */
export function continues(log: StartedEnd, other: StartedEnd): boolean {
  if (log.logEndOffset <= other.logEndOffset) return false;
  if (other.logEndOffset === 0) return true;
  return log.epochs.findLast(([, startOffset]) => startOffset < other.logEndOffset)?.[0] === other.latestEpoch;
}
