/**
 * The typed static settings that a running broker reads. Names and defaults are Kafka's; Vitrine's own start with
 * `vitrine.`.
 */
import { DEFAULT_GROUP_SETTINGS, type GroupCoordinatorSettings } from "@vitrine/coordinators/group";
import { DEFAULT_TRANSACTION_SETTINGS, type TransactionCoordinatorSettings } from "@vitrine/coordinators/transaction";
import type { BrokerConfig } from "./config.ts";
import { RACK_AWARE_SELECTOR } from "../replicas/replica-selector.ts";
import type { QuotaSettings } from "../quotas/client-quotas.ts";
import type { RateWindows } from "../quotas/sampled-rate.ts";

export interface BrokerSettings {
  /** `broker.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `broker.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  /** `controller.quorum.election.timeout.ms` */
  readonly quorumElectionTimeoutMs: number;
  /** `controller.quorum.fetch.timeout.ms` */
  readonly quorumFetchTimeoutMs: number;
  /** `controller.quorum.election.backoff.max.ms` */
  readonly quorumElectionBackoffMaxMs: number;
  /** `controller.quorum.request.timeout.ms` */
  readonly quorumRequestTimeoutMs: number;
  /** `metadata.log.max.record.bytes.between.snapshots` */
  readonly metadataSnapshotBytes: number;
  /** `replica.lag.time.max.ms` */
  readonly replicaLagTimeMaxMs: number;
  /** `replica.fetch.wait.max.ms` */
  readonly replicaFetchWaitMaxMs: number;
  /** `replica.fetch.backoff.ms` */
  readonly replicaFetchBackoffMs: number;
  /** `replica.fetch.max.bytes` */
  readonly replicaFetchMaxBytes: number;
  /** `replica.fetch.response.max.bytes` */
  readonly replicaFetchResponseMaxBytes: number;
  /** `fetch.max.bytes` */
  readonly fetchMaxBytes: number;
  /** `telemetry.max.bytes` */
  readonly telemetryMaxBytes: number;
  /** `num.partitions` */
  readonly numPartitions: number;
  /** `default.replication.factor` */
  readonly defaultReplicationFactor: number;
  /** `min.insync.replicas` */
  readonly minInsyncReplicas: number;
  /** `auto.create.topics.enable` */
  readonly autoCreateTopics: boolean;
  /** `vitrine.auto.create.topics.wait.ms` */
  readonly autoCreateWaitMs: number;
  /** `controlled.shutdown.enable` */
  readonly controlledShutdown: boolean;
  /** `log.retention.check.interval.ms` */
  readonly retentionCheckIntervalMs: number;
  /** `log.cleaner.enable` */
  readonly cleanerEnabled: boolean;
  /** `log.dirs`: this node's data directory, for display. */
  readonly logDir: string;
  /** `max.request.partition.size.limit` */
  readonly requestPartitionsMax: number;
  /** `offsets.topic.num.partitions` */
  readonly offsetsTopicPartitions: number;
  /** `offsets.topic.replication.factor` */
  readonly offsetsTopicReplicationFactor: number;
  /** `offsets.topic.segment.bytes` */
  readonly offsetsTopicSegmentBytes: number;
  readonly groups: GroupCoordinatorSettings;
  /** The settings that a group can override are in `shares/group-settings.ts`. */
  readonly shares: {
    /** `group.share.max.size` */
    readonly maxSize: number;
    /** `group.share.max.share.sessions` */
    readonly sessionsMax: number;
    /** `share.coordinator.write.timeout.ms` */
    readonly writeTimeoutMs: number;
  };
  /** `transaction.state.log.*` */
  readonly transactionTopic: {
    readonly partitionCount: number;
    readonly replicationFactor: number;
    readonly minInsyncReplicas: number;
    readonly segmentBytes: number;
  };
  readonly transactions: TransactionCoordinatorSettings;
  /**
   * `add.partitions.to.txn.retry.backoff.ms`: the maximum backoff while the coordinator is still completing the
   * previous transaction.
   */
  readonly addPartitionsRetryMs: number;
  /** `add.partitions.to.txn.retry.backoff.max.ms`: how long to keep retrying. */
  readonly addPartitionsRetryMaxMs: number;
  /** `replica.selector.class`: consumers read from a replica in their rack. */
  readonly readsFromNearest: boolean;
  /** `quota.window.*`, `controller.quota.window.*` */
  readonly quotas: QuotaSettings;
  /** `replication.quota.window.*` */
  readonly replicationQuotaWindows: RateWindows;
  /** `request.timeout.ms` of requests between nodes. */
  readonly peerRequestTimeoutMs: number;
}

/** Reads the settings from the static properties. Non-numeric values have already been rejected. */
export function readSettings(config: BrokerConfig): BrokerSettings {
  const text = (name: string) => config.properties.get(name);
  const number = (name: string, fallback: number) => Number(text(name) ?? fallback);
  const flag = (name: string, fallback: boolean) => (text(name) ?? String(fallback)) === "true";
  // Below the minimum of `segment.bytes`, the internal topic could never be created.
  const segmentBytes = (name: string) => Math.max(1_048_576, number(name, 104_857_600));
  const windows = (prefix: string): RateWindows => ({
    count: number(`${prefix}.num`, 11),
    lengthMs: number(`${prefix}.size.seconds`, 1) * 1_000,
  });
  return {
    heartbeatIntervalMs: number("broker.heartbeat.interval.ms", 2_000),
    sessionTimeoutMs: number("broker.session.timeout.ms", 9_000),
    quorumElectionTimeoutMs: number("controller.quorum.election.timeout.ms", 1_000),
    quorumFetchTimeoutMs: number("controller.quorum.fetch.timeout.ms", 2_000),
    quorumElectionBackoffMaxMs: number("controller.quorum.election.backoff.max.ms", 1_000),
    quorumRequestTimeoutMs: number("controller.quorum.request.timeout.ms", 2_000),
    metadataSnapshotBytes: number("metadata.log.max.record.bytes.between.snapshots", 20 << 20),
    replicaLagTimeMaxMs: number("replica.lag.time.max.ms", 30_000),
    replicaFetchWaitMaxMs: number("replica.fetch.wait.max.ms", 500),
    replicaFetchBackoffMs: number("replica.fetch.backoff.ms", 1_000),
    replicaFetchMaxBytes: number("replica.fetch.max.bytes", 1_048_576),
    // 0 would mark a fetch as a progress report, which gets no records. The first batch is sent at any limit.
    replicaFetchResponseMaxBytes: Math.max(1, number("replica.fetch.response.max.bytes", 10_485_760)),
    fetchMaxBytes: number("fetch.max.bytes", 57_671_680),
    telemetryMaxBytes: number("telemetry.max.bytes", 1_048_576),
    numPartitions: number("num.partitions", 1),
    defaultReplicationFactor: number("default.replication.factor", 1),
    minInsyncReplicas: number("min.insync.replicas", 1),
    autoCreateTopics: flag("auto.create.topics.enable", true),
    autoCreateWaitMs: number("vitrine.auto.create.topics.wait.ms", 1_000),
    controlledShutdown: flag("controlled.shutdown.enable", true),
    retentionCheckIntervalMs: number("log.retention.check.interval.ms", 300_000),
    cleanerEnabled: flag("log.cleaner.enable", true),
    logDir: text("log.dirs") ?? text("log.dir") ?? "/tmp/kafka-logs",
    requestPartitionsMax: number("max.request.partition.size.limit", 2_000),
    offsetsTopicPartitions: number("offsets.topic.num.partitions", 50),
    offsetsTopicReplicationFactor: number("offsets.topic.replication.factor", 3),
    offsetsTopicSegmentBytes: segmentBytes("offsets.topic.segment.bytes"),
    groups: {
      ...DEFAULT_GROUP_SETTINGS,
      minSessionTimeoutMs: number("group.min.session.timeout.ms", DEFAULT_GROUP_SETTINGS.minSessionTimeoutMs),
      maxSessionTimeoutMs: number("group.max.session.timeout.ms", DEFAULT_GROUP_SETTINGS.maxSessionTimeoutMs),
      initialRebalanceDelayMs: number(
        "group.initial.rebalance.delay.ms",
        DEFAULT_GROUP_SETTINGS.initialRebalanceDelayMs,
      ),
      maxSize: number("group.max.size", DEFAULT_GROUP_SETTINGS.maxSize),
      offsetMetadataMaxLength: number("offset.metadata.max.bytes", DEFAULT_GROUP_SETTINGS.offsetMetadataMaxLength),
      offsetsRetentionMs: number("offsets.retention.minutes", 10_080) * 60_000,
      offsetsRetentionCheckIntervalMs: number("offsets.retention.check.interval.ms", 600_000),
      commitTimeoutMs: number("offsets.commit.timeout.ms", 5_000),
      consumerMaxSize: number("group.consumer.max.size", DEFAULT_GROUP_SETTINGS.consumerMaxSize),
      consumerAssignors: consumerAssignors(text("group.consumer.assignors")),
      migrationPolicy: migrationPolicy(text("group.consumer.migration.policy")),
    },
    shares: {
      maxSize: number("group.share.max.size", 200),
      sessionsMax: number("group.share.max.share.sessions", 2_000),
      writeTimeoutMs: number("share.coordinator.write.timeout.ms", 5_000),
    },
    transactionTopic: {
      partitionCount: number("transaction.state.log.num.partitions", 50),
      replicationFactor: number("transaction.state.log.replication.factor", 3),
      minInsyncReplicas: number("transaction.state.log.min.isr", 2),
      segmentBytes: segmentBytes("transaction.state.log.segment.bytes"),
    },
    transactions: {
      ...DEFAULT_TRANSACTION_SETTINGS,
      maxTimeoutMs: number("transaction.max.timeout.ms", 900_000),
      idExpirationMs: number("transactional.id.expiration.ms", 604_800_000),
      abortTimedOutIntervalMs: number("transaction.abort.timed.out.transaction.cleanup.interval.ms", 10_000),
      removeExpiredIntervalMs: number("transaction.remove.expired.transaction.cleanup.interval.ms", 3_600_000),
    },
    addPartitionsRetryMs: number("add.partitions.to.txn.retry.backoff.ms", 20),
    addPartitionsRetryMaxMs: number("add.partitions.to.txn.retry.backoff.max.ms", 100),
    readsFromNearest: text("replica.selector.class") === RACK_AWARE_SELECTOR,
    quotas: { windows: windows("quota.window"), mutationWindows: windows("controller.quota.window") },
    replicationQuotaWindows: windows("replication.quota.window"),
    peerRequestTimeoutMs: number("request.timeout.ms", 30_000),
  };
}

/** Ignores unknown names, such as Java class names. */
function consumerAssignors(listed: string | undefined): readonly string[] {
  const named = (listed ?? "").split(",").map((name) => name.trim());
  const known = named.filter((name) => DEFAULT_GROUP_SETTINGS.consumerAssignors.includes(name));
  return known.length > 0 ? known : DEFAULT_GROUP_SETTINGS.consumerAssignors;
}

function migrationPolicy(named: string | undefined): GroupCoordinatorSettings["migrationPolicy"] {
  const policies = ["disabled", "upgrade", "downgrade", "bidirectional"] as const;
  return policies.find((policy) => policy === named?.toLowerCase()) ?? DEFAULT_GROUP_SETTINGS.migrationPolicy;
}

/** Warnings about values that the broker ignores. */
export function settingWarnings({ properties }: BrokerConfig, { readsFromNearest }: BrokerSettings): string[] {
  const selector = properties.get("replica.selector.class") ?? "";
  if (selector === "" || readsFromNearest) return [];
  return [`unknown replica.selector.class ${selector}: consumers will read from leaders`];
}
