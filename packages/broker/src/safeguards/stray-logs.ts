/** Deletes a log that the metadata does not assign to this broker only on evidence of its removal (DG1 to DG4). */
import type { Uuid } from "@vitrine/core";
import { type LogKey, METADATA_LOG, type PartitionLog } from "@vitrine/storage/log";
import {
  DELETED_TOPICS_MAX,
  effectiveBrokerValue,
  type MetadataDelta,
  type MetadataImage,
  partitionOf,
} from "@vitrine/metadata";
import type { Runtime } from "../runtime/runtime.ts";

const DELETE_SETTING = "vitrine.stray.logs.delete";
const TOPICS_PER_MESSAGE = 20;

export class StrayLogs {
  readonly #runtime: Pick<Runtime, "config" | "store" | "logger">;
  /** Logs without an open partition that the next sweep examines. */
  readonly #pending: Set<LogKey>;
  readonly #retained = new Map<LogKey, PartitionLog>();
  /** The last leader epoch that each log may contain if its removal is inferred (DG3). */
  readonly #inferred = new Map<LogKey, number>();

  constructor(runtime: Pick<Runtime, "config" | "store" | "logger">) {
    this.#runtime = runtime;
    this.#pending = new Set(runtime.store.logs.keys());
    this.#pending.delete(METADATA_LOG);
  }

  get needsSweep(): boolean {
    return this.#pending.size > 0;
  }

  report(): { readonly strayLogs: number; readonly strayBytes: number } {
    const strayBytes = this.#retained.values().reduce((sum, log) => sum + log.sizeBytes, 0);
    return { strayLogs: this.#retained.size, strayBytes };
  }

  onOpened(key: LogKey): void {
    this.#pending.delete(key);
    this.#retained.delete(key);
    this.#inferred.delete(key);
  }

  onClosed(key: LogKey): void {
    this.#pending.add(key);
  }

  applyDelta({ before, after }: MetadataDelta): void {
    for (const key of this.#retained.keys()) this.#pending.add(key);
    if (!hasGap(before, after) || !sharesHistory(before, after)) return;
    for (const [key, log] of this.#runtime.store.logs) {
      if (!this.#isAssigned(before, log) || this.#isAssigned(after, log)) continue;
      const moved = partitionOf(after, log.descriptor.topicId, log.descriptor.partition);
      this.#inferred.set(key, moved ? moved.leaderEpoch - 1 : Infinity);
    }
  }

  /** The image must be current: an older one may show the removal of a replica that has since been assigned again. */
  sweep(image: MetadataImage): void {
    const { store, config, logger } = this.#runtime;
    const node = { brokerId: config.nodeId, staticConfigs: config.properties };
    const released = new Set(
      (effectiveBrokerValue(image, DELETE_SETTING, node) ?? "").split(",").map((id) => id.trim()),
    );
    const unexplained = new Map<Uuid, string>();
    for (const key of this.#pending) {
      const log = store.logs.get(key);
      if (!log || this.#isAssigned(image, log)) continue;
      const { topicId, topicName, partition } = log.descriptor;
      if (this.#wasRemoved(image, log) || released.has(topicId)) {
        store.remove(key);
        if (this.#retained.delete(key))
          logger("info", `deleted the stray log ${topicName}-${partition} (id ${topicId})`);
      } else if (!this.#retained.has(key)) {
        this.#retained.set(key, log);
        unexplained.set(topicId, `${topicName} (id ${topicId})`);
      }
      this.#inferred.delete(key);
    }
    this.#pending.clear();
    this.#logRetained([...unexplained.values()]);
  }

  #isAssigned(image: MetadataImage, { descriptor: { topicId, partition } }: PartitionLog): boolean {
    return partitionOf(image, topicId, partition)?.replicas.includes(this.#runtime.config.nodeId) === true;
  }

  #wasRemoved(image: MetadataImage, { descriptor: { key, topicId, partition }, epochs }: PartitionLog): boolean {
    if (image.deletedTopics.has(topicId)) return true;
    const recorded = partitionOf(image, topicId, partition)?.formerReplicas?.get(this.#runtime.config.nodeId);
    const lastEpoch = recorded ?? this.#inferred.get(key);
    return lastEpoch !== undefined && epochs.latestEpoch <= lastEpoch;
  }

  #logRetained(topics: readonly string[]): void {
    for (let at = 0; at < topics.length; at += TOPICS_PER_MESSAGE)
      this.#runtime.logger(
        "error",
        `the cluster metadata neither assigns the logs of ${topics.slice(at, at + TOPICS_PER_MESSAGE).join(", ")} ` +
          "to this broker nor records their deletion; metadata.db may have been lost or replaced by an older copy. " +
          "The logs are kept but not served. To recover them, stop the cluster and restore the current metadata.db. " +
          `To delete them, add the topic ids to the cluster setting ${DELETE_SETTING}`,
      );
  }
}

/** Whether deletions between the two images may be missing from the later one. */
function hasGap(before: MetadataImage, after: MetadataImage): boolean {
  if (after.deletionsSince > before.offset) return true;
  const { deletedTopics } = after;
  return deletedTopics.size >= DELETED_TOPICS_MAX && !before.deletedTopics.has(deletedTopics.keys().next().value!);
}

function sharesHistory(before: MetadataImage, after: MetadataImage): boolean {
  return before.brokers
    .values()
    .some(({ id, incarnationId }) => after.brokers.get(id)?.incarnationId === incarnationId);
}
