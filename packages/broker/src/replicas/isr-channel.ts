/**
 * Sends the ISR changes that leaders propose to the controller. One AlterPartition request covers many partitions, and
 * only one is in flight.
 */
import type { LogKey } from "@vitrine/storage/log";
import type { AlterPartitionResponse, ReplicaReport } from "@vitrine/protocol/types";
import { ApiKey, jsonTag, REPLICA_REPORTS_TAG } from "@vitrine/protocol/types";
import { alterPartitionOutcomes, toAlterPartitionRequest, type ReplicationEffect } from "@vitrine/replication";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import { partitionLogKey } from "./partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";

type AlterPartitionEffect = Extract<ReplicationEffect, { type: "alterPartition" }>;

/** Maximum number of partitions per request, which keeps the controller's turns short. */
const ITEMS_MAX = 1_000;

export class IsrChannel {
  readonly #runtime: Runtime;
  readonly #channel: ControllerChannel;
  readonly #brokerEpoch: () => number;
  readonly #queue = new Map<LogKey, AlterPartitionEffect>();
  /** The id of the request in flight; 0 if there is none. */
  #inFlight = 0;
  #lastRequest = 0;
  #abandon: (() => void) | null = null;

  constructor(runtime: Runtime, channel: ControllerChannel, brokerEpoch: () => number) {
    this.#runtime = runtime;
    this.#channel = channel;
    this.#brokerEpoch = brokerEpoch;
  }

  /**
   * Queues a change, replacing the partition's earlier one, which newer metadata has invalidated. If a request had
   * both, the result of the first would be mistaken for that of the second.
   */
  push(effect: AlterPartitionEffect): void {
    const key = partitionLogKey(effect.item.topicId, effect.item.partitionIndex);
    this.#queue.delete(key);
    this.#queue.set(key, effect);
  }

  /** Sends the queued changes, unless a request is in flight. */
  poll(): void {
    if (this.#inFlight !== 0 || this.#queue.size === 0) return;
    const sent = this.#queue.values().take(ITEMS_MAX).toArray();
    for (const { item } of sent) this.#queue.delete(partitionLogKey(item.topicId, item.partitionIndex));
    const broker = { brokerId: this.#runtime.config.nodeId, brokerEpoch: this.#brokerEpoch() };
    const request = toAlterPartitionRequest(
      broker,
      sent.map((effect) => effect.item),
    );
    const recoveries = sent.flatMap(recoveryReport);
    const body =
      recoveries.length === 0 ? request : { ...request, unknownTags: [jsonTag(REPLICA_REPORTS_TAG, recoveries)] };
    const number = ++this.#lastRequest;
    this.#inFlight = number;
    const settle = (response: AlterPartitionResponse | null) => {
      if (this.#inFlight !== number) return;
      this.#inFlight = 0;
      this.#abandon = null;
      const outcomeOf = alterPartitionOutcomes(response);
      for (const { partition, requestId, item } of sent)
        partition.onAlterPartition(requestId, outcomeOf(item), this.#runtime.nowMs);
    };
    this.#abandon = () => settle(null);
    this.#channel.call(ApiKey.AlterPartition, body, this.#runtime.settings.sessionTimeoutMs, (result) =>
      settle(result.ok ? (result.body as AlterPartitionResponse) : null),
    );
  }

  /** Abandons the request in flight, so that the partitions retry with the new controller. */
  onLeaderChanged(): void {
    this.#abandon?.();
  }
}

/** One request ends the recovery from an unclean election and records its possible loss, so neither is skipped. */
function recoveryReport({ partition: { state }, item }: AlterPartitionEffect): ReplicaReport[] {
  if (state.role !== "leader" || state.isr.recoveryState !== 1) return [];
  const { topicId, partitionIndex: partition, leaderEpoch } = item;
  return [{ type: "recovered", topicId, partition, leaderEpoch, fromOffset: state.epochStartOffset }];
}
