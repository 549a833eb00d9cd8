/** Carries out what partitions asked for while they were stepped, and tells the coordinators whose partitions they are. */
import { invariant } from "@vitrine/core";
import type { LogKey } from "@vitrine/log";
import type { ReplicationEffect } from "@vitrine/replication";
import type { CoordinatorHost } from "./coordinators/coordinators.ts";
import type { IsrChannel } from "./isr-channel.ts";
import { partitionLogKey, type Partitions } from "./partitions.ts";
import type { ReplicaFetcher } from "./replica-fetcher.ts";
import type { Runtime } from "./runtime.ts";

/** Each round answers what the last one caused, so a few are many; at the bound the broker ends instead of turning for ever. */
const ROUNDS_MAX = 1_000;

export interface EffectReceivers {
  readonly partitions: Partitions;
  readonly coordinators: readonly CoordinatorHost[];
  readonly isr: IsrChannel;
  readonly fetcher: ReplicaFetcher;
}

export class PartitionEffects {
  readonly #runtime: Runtime;
  readonly #receivers: EffectReceivers;

  constructor(runtime: Runtime, receivers: EffectReceivers) {
    this.#runtime = runtime;
    this.#receivers = receivers;
  }

  /** Until nothing is left: carrying one out may lead to more. */
  follow(): void {
    const { partitions, coordinators, isr, fetcher } = this.#receivers;
    const { effects } = partitions;
    for (let round = 0; effects.length > 0 || coordinators.some((host) => host.hasQueued); round++) {
      for (const host of coordinators) host.flush();
      invariant(round < ROUNDS_MAX, "partitions keep asking for more within one turn");
      for (const effect of effects.splice(0)) {
        this.#carryOut(effect);
        this.#runtime.touch(keyOf(effect));
      }
      isr.poll();
      fetcher.poll();
    }
    isr.poll();
    fetcher.poll();
  }

  #carryOut(effect: ReplicationEffect): void {
    const { partitions, coordinators, isr } = this.#receivers;
    const { partition } = effect;
    switch (effect.type) {
      case "alterPartition":
        isr.push(effect);
        return;
      case "failed":
        this.#runtime.logger(
          "error",
          `replica ${partition.label} stopped following: ${effect.reason}. It stays as it is; where the leader's records are the right ones, take it off this broker and put it back, and it is copied anew`,
        );
        return;
      case "truncated":
        this.#runtime.logger(
          "info",
          `replica ${partition.label} dropped [${effect.to}, ${effect.from}): its leader's history differs there`,
        );
        return;
      case "roleChanged":
        partitions.plans.sync(partition);
        for (const host of coordinators) host.onRoleChanged(partition);
        return;
      case "highWatermark":
        for (const host of coordinators) host.onHighWatermark(partition);
        return;
      case "isrChanged":
      case "logStart":
        return;
    }
  }
}

function keyOf({ partition }: ReplicationEffect): LogKey {
  return partitionLogKey(partition.topicId, partition.index);
}
