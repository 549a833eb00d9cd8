/**
 * The partitions with a replica on this broker. They are created, updated and removed according to metadata, and looked
 * up once per request.
 */
import { Offset, type PartitionIndex, type Uuid } from "@vitrine/core";
import type { CommitSpan, LogKey } from "@vitrine/storage/log";
import {
  awaitsSecondReplica,
  configOf,
  effectiveBrokerValue,
  effectiveTopicConfig,
  type MetadataDelta,
  type MetadataImage,
  type NodeConfigs,
  type PartitionImage,
  type TopicConfig,
} from "@vitrine/metadata";
import { buildControlBatch } from "@vitrine/protocol";
import {
  DEFAULT_REPLICATION_SETTINGS,
  FetchPlans,
  Partition,
  PartitionTimers,
  type Liveness,
  type MetadataView,
  type ReplicationEffect,
  type ReplicationSettings,
  type TransactionMarkerSpec,
} from "@vitrine/replication";
import { type ChangedPartition, ChangedPartitions } from "./changed-partitions.ts";
import { withCopyPause } from "../disk-health/copy-pause.ts";
import { ReplicationThrottle } from "../quotas/replication-throttle.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { StrayLogs } from "../safeguards/stray-logs.ts";

/** The key of a partition's log, which is also its purgatory key. */
export function partitionLogKey(topicId: Uuid, partition: PartitionIndex): LogKey {
  return `${topicId}-${partition}` as LogKey;
}

function transactionMarkerBatch(marker: TransactionMarkerSpec, wallMs: number): Uint8Array {
  const { producerId, producerEpoch, coordinatorEpoch, commits } = marker;
  const options = { producerId, producerEpoch, isTransactional: true };
  return buildControlBatch([{ type: commits ? "COMMIT" : "ABORT", coordinatorEpoch }], wallMs, options);
}

export class Partitions {
  readonly effects: ReplicationEffect[] = [];
  readonly plans: FetchPlans;
  readonly throttle: ReplicationThrottle;
  readonly strays: StrayLogs;
  readonly #runtime: Runtime;
  readonly #nodeConfigs: NodeConfigs;
  readonly #brokerEpoch: () => number;
  readonly #settings: ReplicationSettings;
  readonly #timers = new PartitionTimers();
  readonly #markerBatch = (marker: TransactionMarkerSpec) =>
    transactionMarkerBatch(marker, this.#runtime.clock.wallMs());
  readonly #byKey = new Map<LogKey, Partition>();
  readonly #byTopic = new Map<Uuid, Map<PartitionIndex, Partition>>();
  readonly #configs = new Map<string, TopicConfig>();
  readonly #changes: ChangedPartitions;
  #image: MetadataImage | null = null;
  /** The metadata offset that all partitions have applied. */
  #appliedOffset = Offset(0);
  #liveness: Liveness = new Map();
  /** The broker epoch that was last passed to the partitions. */
  #appliedBrokerEpoch = -1;
  #hasReportedRollback = false;

  /** `brokerEpoch` is -1 until this process has registered. Metadata from before that registration assigns no roles. */
  constructor(runtime: Runtime, brokerEpoch: () => number, changesPerTurn?: number) {
    this.#runtime = runtime;
    this.#brokerEpoch = brokerEpoch;
    this.strays = new StrayLogs(runtime);
    const { settings, config } = runtime;
    this.#settings = {
      ...DEFAULT_REPLICATION_SETTINGS,
      replicaLagTimeMaxMs: settings.replicaLagTimeMaxMs,
      replicaFetchWaitMaxMs: settings.replicaFetchWaitMaxMs,
      replicaFetchBackoffMs: settings.replicaFetchBackoffMs,
      replicaFetchMaxBytes: settings.replicaFetchMaxBytes,
      replicaFetchResponseMaxBytes: settings.replicaFetchResponseMaxBytes,
    };
    this.#nodeConfigs = { brokerId: config.nodeId, staticConfigs: config.properties };
    this.throttle = new ReplicationThrottle(config.nodeId, settings.replicationQuotaWindows, {
      rate: (side) => effectiveBrokerValue(this.#image!, `${side}.replication.throttled.rate`, this.#nodeConfigs),
      replicas: (topicName, side) => this.topicConfig(topicName).values.get(`${side}.replication.throttled.replicas`),
    });
    const minIsrOf = (topicName: string) => this.topicConfig(topicName).minInsyncReplicas;
    const throttle = withCopyPause(this.throttle, runtime.store, () => this.#image, minIsrOf);
    this.plans = new FetchPlans(this.#settings, throttle);
    const handler = {
      change: (key: LogKey, changed: ChangedPartition) => this.#change(key, changed),
      review: (partition: Partition) => {
        partition.updateView(this.#viewFor(partition));
        this.#afterMetadata(partition);
        this.#updateRetentionClass(partition);
      },
    };
    this.#changes = new ChangedPartitions(runtime, handler, changesPerTurn);
  }

  /** The metadata offset that all partitions have applied; null if they are up to date with the image. */
  get appliedOffset(): Offset | null {
    return this.#changes.isEmpty ? null : this.#appliedOffset;
  }

  get size(): number {
    return this.#byKey.size;
  }

  all(): Iterable<Partition> {
    return this.#byKey.values();
  }

  /** The partitions of the topics whose config matches. Other topics' partitions are not visited. */
  *withConfig(matches: (config: TopicConfig) => boolean): Iterable<Partition> {
    for (const ofTopic of this.#byTopic.values()) {
      const [first] = ofTopic.values();
      if (first && matches(this.topicConfig(first.topicName))) yield* ofTopic.values();
    }
  }

  /** Uses nested maps, because a composite key would have to be built and hashed for every request. */
  get(topicId: Uuid, partition: PartitionIndex): Partition | undefined {
    return this.#byTopic.get(topicId)?.get(partition);
  }

  /** Like `get`, but first applies the partition's pending metadata change. Request handlers use this. */
  current(topicId: Uuid, partition: PartitionIndex): Partition | undefined {
    this.applyNow(topicId, partition);
    return this.get(topicId, partition);
  }

  applyNow(topicId: Uuid, partition: PartitionIndex): void {
    if (!this.#changes.isEmpty) this.#changes.applyNow(partitionLogKey(topicId, partition));
  }

  byKey(key: LogKey): Partition | undefined {
    return this.#byKey.get(key);
  }

  /** A topic's effective config, cached until it changes. */
  topicConfig(topicName: string): TopicConfig {
    return this.#configs.getOrInsertComputed(topicName, () =>
      effectiveTopicConfig(this.#image!, topicName, this.#nodeConfigs),
    );
  }

  /** The effective config that a topic would have after these changes. A null value removes an override. */
  topicConfigWith(topicName: string, changes: readonly (readonly [string, string | null])[]): TopicConfig {
    const image = this.#image!;
    const own = new Map(configOf(image, "topic", topicName));
    for (const [name, value] of changes)
      if (value === null) own.delete(name);
      else own.set(name, value);
    const configs = new Map(image.configs).set(`topic:${topicName}`, own);
    return effectiveTopicConfig({ ...image, configs }, topicName, this.#nodeConfigs);
  }

  /** The effective value of a numeric broker setting. */
  brokerNumber(name: string): number {
    return Number(effectiveBrokerValue(this.#image!, name, this.#nodeConfigs));
  }

  /** The effective value of a boolean broker setting; false until metadata has been applied. */
  brokerFlag(name: string): boolean {
    return this.#image !== null && effectiveBrokerValue(this.#image, name, this.#nodeConfigs) === "true";
  }

  /** Queues the partitions' changes and applies the first slice; see changed-partitions.ts. */
  applyDelta(delta: MetadataDelta): void {
    const image = delta.after;
    if (this.#changes.isEmpty) this.#appliedOffset = delta.before.offset;
    this.#image = image;
    const { nodeId } = this.#runtime.config;
    this.#forgetConfigs(delta);
    this.strays.applyDelta(delta);
    if (delta.configs.length > 0 || delta.topicsDeleted.length > 0) this.throttle.update();
    for (const partition of this.#withSettingsOf(delta)) this.#indexKeys(partition);
    if (delta.brokers.length > 0) this.#liveness = livenessOf(image);
    for (const { topicId, topicName, partition, before, after } of delta.partitions) {
      const local = this.get(topicId, partition);
      const isAssigned = after?.replicas.includes(nodeId) === true;
      if (!local && !isAssigned) continue;
      // Until its change is applied, the replica would keep fetching from a leader that no longer knows the topic.
      if (local && after === null) this.plans.remove(local);
      const becomesLeader = after?.leader === nodeId && before?.leader !== nodeId;
      const key = local?.log.descriptor.key ?? partitionLogKey(topicId, partition);
      this.#changes.add(key, { topicId, topicName, partition }, becomesLeader, isAssigned && local !== undefined);
    }
    this.#changes.review(this.#affectedBy(delta));
    this.#changes.review(
      this.#withSettingsOf(delta).filter((partition) => this.#newRetentionClass(partition) !== null),
    );
    this.#changes.applySlice();
    this.#sweepStrays();
  }

  /**
   * The partitions that broker or config changes affect. Followers are skipped: they are updated when they become
   * leaders.
   */
  #affectedBy(delta: MetadataDelta): Iterable<Partition> {
    return notFollowing(delta.brokers.length > 0 ? this.#byKey.values() : this.#withSettingsOf(delta));
  }

  /** The partitions of the topics whose configs changed; all partitions if a broker config changed. */
  *#withSettingsOf({ configs, after }: MetadataDelta): Generator<Partition, void> {
    if (configs.some(({ resourceType }) => resourceType === "broker")) return yield* this.#byKey.values();
    const names = new Set(
      configs.flatMap(({ resourceType, resourceName }) => (resourceType === "topic" ? [resourceName] : [])),
    );
    for (const name of names) {
      const topic = after.topicsByName.get(name);
      if (topic) yield* this.#byTopic.get(topic.id)?.values() ?? [];
    }
  }

  #change(key: LogKey, { topicId, topicName, partition: index }: ChangedPartition): boolean {
    const assigned = this.#image!.topicsById.get(topicId)?.partitions.get(index);
    if (!assigned?.replicas.includes(this.#runtime.config.nodeId)) {
      this.#remove(key);
      return true;
    }
    const isNew = !this.#runtime.store.logs.has(key);
    const partition = this.#byKey.get(key) ?? this.#open(topicId, topicName, index);
    partition.applyMetadata(assignmentOf(assigned), this.#viewFor(partition));
    this.#afterMetadata(partition);
    this.plans.sync(partition);
    return isNew;
  }

  /** Called when writes to these logs are durable. */
  onCommitted(keys: readonly LogKey[], span: CommitSpan | undefined): void {
    const { nowMs } = this.#runtime;
    if (span) this.plans.disk.committed(span, nowMs);
    for (const key of keys) {
      const partition = this.#byKey.get(key);
      if (!partition) continue;
      partition.onCommitted(nowMs);
      this.plans.onCommitted(partition);
    }
  }

  tick(): void {
    // The registration response can arrive after its metadata record.
    if (this.#appliedBrokerEpoch !== this.#brokerEpoch()) {
      this.#appliedBrokerEpoch = this.#brokerEpoch();
      this.#changes.review(notFollowing(this.#byKey.values()));
    }
    this.#changes.applySlice();
    this.#sweepStrays();
    this.#timers.tick(this.#runtime.nowMs);
  }

  nextDeadlineMs(): number {
    return Math.min(this.plans.nextDeadlineMs ?? Infinity, this.#timers.nextDeadlineMs);
  }

  #viewFor(partition: Partition): MetadataView {
    const { minInsyncReplicas: minIsr, uncleanLeaderElection } = this.topicConfig(partition.topicName);
    const { nowMs } = this.#runtime;
    return { liveness: this.#liveness, minIsr, nowMs, uncleanLeaderElection, localBrokerEpoch: this.#brokerEpoch() };
  }

  #open(topicId: Uuid, topicName: string, index: PartitionIndex): Partition {
    const key = partitionLogKey(topicId, index);
    this.strays.onOpened(key);
    const retentionClass = retentionClassOf(this.topicConfig(topicName));
    const log = this.#runtime.store.create({ key, topicId, topicName, partition: index, retentionClass });
    const localId = this.#runtime.config.nodeId;
    const partition = new Partition({
      topicId,
      topicName,
      index,
      localId,
      log,
      settings: this.#settings,
      markerBatch: this.#markerBatch,
      effects: this.effects,
      timers: this.#timers,
    });
    this.#byKey.set(key, partition);
    this.#indexKeys(partition);
    const ofTopic = this.#byTopic.get(topicId) ?? new Map<PartitionIndex, Partition>();
    this.#byTopic.set(topicId, ofTopic.set(index, partition));
    return partition;
  }

  /** Directs the log's future writes to the files of its current retention class. */
  #updateRetentionClass(partition: Partition): void {
    const { descriptor } = partition.log;
    // Do not recreate the log of a partition that was removed while its review was queued.
    const retentionClass = this.#byKey.get(descriptor.key) === partition ? this.#newRetentionClass(partition) : null;
    if (retentionClass !== null) this.#runtime.store.create({ ...descriptor, retentionClass });
  }

  /** Returns null if the class is unchanged. */
  #newRetentionClass({ topicName, log }: Partition): string | null {
    const retentionClass = retentionClassOf(this.topicConfig(topicName));
    return retentionClass === log.descriptor.retentionClass ? null : retentionClass;
  }

  #indexKeys({ topicName, log }: Partition): void {
    const isWanted = this.topicConfig(topicName).values.get("vitrine.key.index.enable") !== "false";
    this.#runtime.store.indexKeys(log.descriptor.key, isWanted);
  }

  #remove(key: LogKey): void {
    const partition = this.#byKey.get(key);
    // The log may exist although its partition was never opened.
    this.strays.onClosed(key);
    if (!partition) return;
    partition.close();
    this.plans.sync(partition);
    this.#byKey.delete(key);
    const ofTopic = this.#byTopic.get(partition.topicId);
    ofTopic?.delete(partition.index);
    if (ofTopic?.size === 0) this.#byTopic.delete(partition.topicId);
    this.#runtime.touch(key);
  }

  #afterMetadata(partition: Partition): void {
    this.#reportRollback(partition);
    const { store } = this.#runtime;
    const { state, isr, localId, log } = partition;
    // Following is not enough, because the leader may lose its own copy before this replica has caught up.
    if (state.role !== "offline" && isr.includes(localId) && store.setAsideFileOf(log.descriptor) !== null)
      store.releaseSetAside(log.descriptor.key);
  }

  /** A partition never leads in an epoch that its log already has. Only rolled-back metadata assigns one (DG6). */
  #reportRollback({ state, topicId, index, label, log }: Partition): void {
    if (state.role !== "offline" || this.#hasReportedRollback || !this.#isCurrent(this.#image!)) return;
    const assigned = this.#image!.topicsById.get(topicId)?.partitions.get(index);
    if (assigned?.leader !== this.#runtime.config.nodeId || assigned.leaderEpoch > log.epochs.latestEpoch) return;
    this.#hasReportedRollback = true;
    this.#runtime.logger(
      "error",
      `${label} is offline, and other partitions may be too: the metadata starts leader epoch ${assigned.leaderEpoch}, ` +
        `but the log already has epoch ${log.epochs.latestEpoch}, so metadata.db is older than the data. Restore the ` +
        "current metadata.db, or restart this broker until the epoch is higher; each restart raises it",
    );
  }

  #sweepStrays(): void {
    if (this.strays.needsSweep && this.#image && this.#isCurrent(this.#image)) this.strays.sweep(this.#image);
  }

  /** Whether the image contains this process's broker registration. */
  #isCurrent(image: MetadataImage): boolean {
    const epoch = this.#brokerEpoch();
    return epoch >= 0 && image.brokers.get(this.#runtime.config.nodeId)?.epoch === epoch;
  }

  #forgetConfigs(delta: MetadataDelta): void {
    for (const topic of delta.topicsDeleted) this.#configs.delete(topic.name);
    for (const change of delta.configs) {
      if (change.resourceType === "topic") this.#configs.delete(change.resourceName);
      else this.#configs.clear();
    }
  }
}

/** The partitions that are leaders or have no role yet. */
function* notFollowing(partitions: Iterable<Partition>): Iterable<Partition> {
  for (const partition of partitions) if (partition.state.role !== "follower") yield partition;
}

/** Partitions of the same class share files, because their records expire at the same time. */
export function retentionClassOf(config: TopicConfig): string {
  const policy = config.cleanupPolicy.compact ? "compact" : "delete";
  return `${policy}:${config.retentionMs}:${config.retentionBytes}`;
}

function assignmentOf(image: PartitionImage) {
  return {
    ...image,
    leaderRecoveryState: image.leaderRecoveryState === "RECOVERING" ? 1 : 0,
    awaitsSecondReplica: awaitsSecondReplica(image),
  };
}

function livenessOf(image: MetadataImage): Liveness {
  const liveness = new Map<number, { epoch: number; fenced: boolean; shuttingDown: boolean; stalled: boolean }>();
  for (const broker of image.brokers.values())
    liveness.set(broker.id, {
      epoch: broker.epoch,
      fenced: broker.fenced,
      shuttingDown: broker.inControlledShutdown,
      stalled: broker.diskFault === "stalled",
    });
  return liveness;
}
