/**
 * Periodically checks every partition that this broker leads and advances its log start offset according to
 * `retention.ms` and `retention.bytes`. Followers adopt the new offset with their next fetch. Retention is exact to the
 * batch, but disk space is freed only in whole files.
 */
import { Offset } from "@vitrine/core";
import { effectiveBrokerValue, type MetadataDelta } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";
import { partitionLogKey, type Partitions } from "../replicas/partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { CLOCK_PAUSE_SETTING } from "../safeguards/clock-guard.ts";
import type { RetentionHolds } from "../shares/retention-holds.ts";
import { firstRecentArrival, markArrivals } from "./arrivals.ts";

/** The delay of the first check: Kafka's default `log.initial.task.delay.ms`. */
const FIRST_CHECK_MS = 30_000;
/** Limits concurrent lookups, because a broker may have 10,000 partitions, and disk reads queue behind them. */
const LOOKUPS_MAX = 20;

export class Retention {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #holds: () => RetentionHolds;
  #nextMs: number;
  /** The partitions that the current check has not reached; null between checks. */
  #remaining: Iterator<Partition> | null = null;
  /** Topics whose retention settings have changed since their last check. */
  #changedTopics = new Set<string>();
  #pendingLookups = 0;

  constructor(runtime: Runtime, partitions: Partitions, holds: () => RetentionHolds) {
    this.#holds = holds;
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#nextMs = runtime.nowMs + Math.min(FIRST_CHECK_MS, runtime.settings.retentionCheckIntervalMs);
  }

  nextDeadlineMs(): number {
    if (this.#remaining) return Infinity;
    return this.#changedTopics.size > 0 ? this.#runtime.nowMs : this.#nextMs;
  }

  /**
   * A changed retention setting is checked immediately, but only where it applies (B24). Stream processors create
   * topics with such settings all the time, which must not delete records with old timestamps from their inputs early.
   */
  applyDelta({ configs, after }: MetadataDelta): void {
    const { clockGuard, config } = this.#runtime;
    const node = { brokerId: config.nodeId, staticConfigs: config.properties };
    clockGuard.pauseMs = Number(effectiveBrokerValue(after, CLOCK_PAUSE_SETTING, node));
    for (const { resourceType, resourceName, name } of configs) {
      if (!name.includes("retention.")) continue;
      if (resourceType === "topic") this.#changedTopics.add(resourceName);
      else this.#nextMs = this.#runtime.nowMs;
    }
  }

  tick(): void {
    const { nowMs, settings } = this.#runtime;
    // Read in every tick, so that a jump is reported when it happens.
    const { wallMs, untrustedMs } = this.#runtime.clockGuard.read();
    this.#resume();
    if (this.#remaining) return;
    if (nowMs < this.#nextMs) {
      if (this.#changedTopics.size > 0) this.#checkChangedTopics();
      return;
    }
    this.#changedTopics.clear();
    this.#nextMs = nowMs + settings.retentionCheckIntervalMs;
    const producerExpirationMs =
      this.#partitions.size > 0 ? this.#partitions.brokerNumber("producer.id.expiration.ms") : 0;
    // Every replica, leader or follower, expires idle producers by its own clock.
    for (const { log } of this.#partitions.all()) log.producers.expire(wallMs, producerExpirationMs + untrustedMs);
    this.#remaining = this.#partitions.all()[Symbol.iterator]();
    this.#resume();
  }

  #checkChangedTopics(): void {
    const changed = this.#changedTopics;
    this.#changedTopics = new Set();
    this.#remaining = Iterator.from(this.#partitions.all()).filter(({ topicName }) => changed.has(topicName));
    this.#resume();
  }

  /** Starts lookups up to the limit. Each result causes a turn, whose tick calls this again. */
  #resume(): void {
    while (this.#remaining && this.#pendingLookups < LOOKUPS_MAX) {
      const next = this.#remaining.next();
      if (next.done) this.#remaining = null;
      else this.#check(next.value);
    }
  }

  #check(partition: Partition): void {
    const { log } = partition;
    const config = this.#partitions.topicConfig(partition.topicName);
    markArrivals(log, config, this.#runtime.clockGuard.stampMs());
    if (!partition.isLeader || !config.cleanupPolicy.delete || log.logStartOffset >= log.highWatermark) return;
    // The first unexpired batch and all later ones are retained.
    const expiryMs = this.#runtime.clockGuard.expiryMs();
    if (config.retentionMs >= 0 && expiryMs > 0)
      this.#runtime.findTimeRetentionOffset(
        log,
        expiryMs - config.retentionMs,
        this.#beginLookup(partition, "retention.ms"),
      );
    if (config.retentionBytes >= 0 && log.sizeBytes > config.retentionBytes)
      this.#runtime.findSizeRetentionOffset(
        log,
        config.retentionBytes,
        this.#beginLookup(partition, "retention.bytes"),
      );
  }

  #beginLookup(partition: Partition, setting: "retention.ms" | "retention.bytes"): (offset: Offset | null) => void {
    const before = this.#partitions.topicConfig(partition.topicName);
    this.#pendingLookups += 1;
    return (offset) => {
      this.#pendingLookups -= 1;
      if (offset === null) return;
      // The limit may have been raised or lifted during the lookup (B24).
      const { values, cleanupPolicy } = this.#partitions.topicConfig(partition.topicName);
      if (values.get(setting) !== before.values.get(setting) || !cleanupPolicy.delete) return;
      // The size limit protects the disk, so unfinished queue jobs cannot postpone it.
      if (setting === "retention.bytes") this.#deleteBefore(partition, offset, setting);
      else this.#deleteExpired(partition, Math.min(offset, partition.log.highWatermark));
    };
  }

  #deleteExpired(partition: Partition, timeOffset: number): void {
    if (!partition.isLeader) return;
    const before = this.#partitions.topicConfig(partition.topicName);
    const { clockGuard } = this.#runtime;
    const expiredOffset = Math.min(
      timeOffset,
      firstRecentArrival(partition.log, before, clockGuard.expiryMs(), clockGuard.restoredMs),
    );
    if (expiredOffset <= partition.log.logStartOffset) return;
    const { leaderEpoch, topicId, index, topicName } = partition;
    this.#pendingLookups += 1;
    this.#holds().limit(partition, expiredOffset, (offset, reason) => {
      // This may run after the turn's tick, so another turn must continue the check.
      this.#runtime.enqueue(() => (this.#pendingLookups -= 1));
      if (this.#partitions.current(topicId, index) !== partition || partition.leaderEpoch !== leaderEpoch) return;
      const config = this.#partitions.topicConfig(topicName);
      if (config.retentionMs !== before.retentionMs || !config.cleanupPolicy.delete) return;
      this.#deleteBefore(partition, offset, "retention.ms");
      const retained = `[${partition.log.logStartOffset}, ${expiredOffset})`;
      if (offset < expiredOffset)
        this.#runtime.logger("info", `${partition.label}: retaining records ${retained} past retention.ms: ${reason}`);
    });
  }

  #deleteBefore(partition: Partition, offset: number, setting: string): void {
    const before = partition.log.logStartOffset;
    const target = Math.min(offset, partition.log.highWatermark);
    if (!partition.isLeader || target <= before) return;
    partition.deleteRecordsBefore(Offset(target));
    this.#runtime.touch(partitionLogKey(partition.topicId, partition.index));
    this.#runtime.logger("info", `${partition.label}: deleted records [${before}, ${target}) due to ${setting}`);
  }
}
