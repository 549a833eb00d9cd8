/**
 * Executes the effects that partitions produced while they were stepped, and notifies the coordinators of those
 * partitions.
 */
import { invariant } from "@vitrine/core";
import type { ReplicationEffect } from "@vitrine/replication";
import type { CoordinatorHost } from "../coordinators/coordinators.ts";
import type { DiscardReporter } from "./discard-reporter.ts";
import type { IsrChannel } from "./isr-channel.ts";
import type { Partitions } from "./partitions.ts";
import type { ReplicaFetcher } from "./replica-fetcher.ts";
import type { ReplicaReporter } from "../repair/replica-reporter.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** A turn normally needs a few rounds. At this limit the broker stops instead of looping forever. */
const ROUNDS_MAX = 1_000;

export interface EffectReceivers {
  readonly partitions: Partitions;
  readonly coordinators: readonly CoordinatorHost[];
  readonly isr: IsrChannel;
  readonly fetcher: ReplicaFetcher;
  readonly reporter: ReplicaReporter;
  readonly discards: DiscardReporter;
}

export class PartitionEffects {
  readonly #runtime: Runtime;
  readonly #receivers: EffectReceivers;

  constructor(runtime: Runtime, receivers: EffectReceivers) {
    this.#runtime = runtime;
    this.#receivers = receivers;
  }

  /** Repeats until no effect is left, because one effect may cause others. */
  drain(): void {
    const { partitions, coordinators, isr, fetcher } = this.#receivers;
    const { effects } = partitions;
    let round = 0;
    do {
      invariant(round++ < ROUNDS_MAX, "partitions keep producing effects within one turn");
      for (const host of coordinators) if (host.hasQueued) host.flush();
      if (effects.length > 0) for (const effect of effects.splice(0)) this.#apply(effect);
      isr.poll();
      fetcher.poll();
    } while (effects.length > 0 || coordinators.some(hasQueued));
  }

  #apply(effect: ReplicationEffect): void {
    this.#execute(effect);
    const { key } = effect.partition.log.descriptor;
    if (effect.type === "highWatermark") this.#runtime.touchProgress(key);
    else this.#runtime.touch(key);
  }

  #execute(effect: ReplicationEffect): void {
    const { partitions, coordinators, isr, reporter } = this.#receivers;
    const { partition } = effect;
    switch (effect.type) {
      case "alterPartition":
        isr.push(effect);
        return;
      case "failed":
        this.#runtime.logger(
          "error",
          `replica ${partition.label} stopped following: ${effect.reason}. Its log is left unchanged, and it takes ` +
            "over if it is in sync. If it is not, and the leader's records are correct, reassign the replica to " +
            "another broker and back to copy it again",
        );
        reporter.onDiverged(partition, effect.fromOffset);
        return;
      case "truncated":
        if (effect.to < effect.from) {
          // Finding the point of divergence can take several truncations, which count as one.
          const begun = partition.discarded?.from === effect.from ? partition.discarded : { to: effect.from, own: [] };
          partition.discarded = { ...begun, from: effect.to, atMs: this.#runtime.nowMs };
        }
        this.#runtime.logger(
          "info",
          effect.to > effect.from
            ? `replica ${partition.label} restarts at offset ${effect.to}: its leader has deleted the earlier records`
            : `replica ${partition.label} truncated offsets [${effect.to}, ${effect.from}): they diverge from the ` +
                "leader's log",
        );
        return;
      case "discarded":
        partition.discarded?.own.push(effect.discard);
        this.#receivers.discards.onDiscarded(partition, effect.discard);
        return;
      case "outdated":
        this.#runtime.logger(
          "warn",
          `replica ${partition.label} is copied again from its leader: it ended at offset ${effect.logEndOffset}, and ` +
            `compaction may have removed tombstones and transaction markers below ${effect.purgedTo}`,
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

function hasQueued(host: CoordinatorHost): boolean {
  return host.hasQueued;
}
