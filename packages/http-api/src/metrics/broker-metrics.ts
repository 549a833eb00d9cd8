/**
 * A broker's OpenMetrics families: traffic, disk, the partitions it leads and its quorum role. Values are read on each
 * scrape of /metrics.
 */
import { type ContainedErrors, DISK_FAULTS } from "@vitrine/core";
import { Counter, Gauge } from "prom-client";
import type { BrokerReading, BrokerTraffic } from "./broker-reading.ts";
import { readHistogram } from "./read-histogram.ts";
import type { OpenMetricsContentType, Registry } from "prom-client";

/**
 * The first topics with traffic get their own series. The rest are summed under `(other)`, which is not a valid topic
 * name.
 */
const TOPIC_SERIES_MAX = 200;
const OTHER = "(other)";
/** The limit on client metric series per scrape. The rest are omitted. */
const CLIENT_SERIES_MAX = 5_000;

const QUORUM_ROLES = ["leader", "follower", "candidate", "prospective", "unattached", "resigned", "observer"];

type Metrics = Registry<OpenMetricsContentType>;
/** Updates a group of metric families from a reading. */
type Update = (now: BrokerReading) => void;

/**
 * Calls `read` once per scrape. If it throws, `vitrine_broker_up` is 0 and the other metrics retain their last values.
 */
export function brokerMetrics(registry: Metrics, read: () => BrokerReading, errors: ContainedErrors): void {
  const updates: Update[] = [];
  // Families are collected in registration order, so this first one updates all the others.
  new Gauge({
    name: "vitrine_broker_up",
    help: "1 if the broker's metrics could be read",
    registers: [registry],
    collect() {
      const now = errors.run("metric", "broker metrics", read);
      this.set(now === undefined ? 0 : 1);
      if (now === undefined) return;
      for (const update of updates) errors.run("metric", "broker metrics", () => update(now));
    },
  });
  updates.push(
    trafficFamilies(registry),
    diskFamilies(registry),
    repairFamilies(registry),
    discardFamilies(registry),
    writeStageFamily(registry),
    partitionFamilies(registry),
    clientFamilies(registry),
    cacheFamily(registry),
    safeguardFamilies(registry),
    cleanerFamilies(registry),
    quorumFamilies(registry),
    certificateFamily(registry),
    faultRuleFamily(registry),
    refusalFamily(registry),
  );
}

export function pollConnectionsMetric(registry: Metrics, read: () => ReadonlyMap<number, number>): void {
  new Gauge({
    name: "vitrine_poll_connections",
    help: "The gateway's pooled connections to a broker, for requests that wait there",
    labelNames: ["broker"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [broker, count] of read()) this.set({ broker }, count);
    },
  });
}

function certificateFamily(registry: Metrics): Update {
  const help = "When a listener's TLS certificate expires, in seconds since 1970";
  const expiry = gauge(registry, "vitrine_certificate_expiry_timestamp_seconds", help, ["listener"]);
  return ({ certificates = [] }) => {
    for (const { listener, expiresMs } of certificates) expiry.set({ listener }, expiresMs / 1000);
  };
}

function refusalFamily(registry: Metrics): Update {
  const help = "Connections refused to keep file descriptors for the storage: client, service, http or peer";
  const refused = counter(registry, "vitrine_refused_connections", help, ["listener"]);
  return ({ refusedConnections = {} }) => {
    refused.reset();
    for (const [listener, count] of Object.entries(refusedConnections)) refused.inc({ listener }, count);
  };
}

function faultRuleFamily(registry: Metrics): Update {
  const rules = gauge(registry, "vitrine_fault_rules", "Active rules that fail, delay or disconnect client requests");
  return ({ faultRules = 0 }) => rules.set(faultRules);
}

function cacheFamily(registry: Metrics): Update {
  const bytes = gauge(registry, "vitrine_recent_batches_bytes", "Memory that the cache of recent batches occupies");
  return ({ recentBatchesBytes }) => bytes.set(recentBatchesBytes);
}

function safeguardFamilies(registry: Metrics): Update {
  const logs = gauge(registry, "vitrine_stray_logs", "Logs that are kept although the metadata does not explain them");
  const bytes = gauge(registry, "vitrine_stray_log_bytes", "Size of the stray logs");
  const recovering = gauge(registry, "vitrine_quorum_recovering", "1 while this voter recovers lost metadata");
  const repairs = counter(registry, "vitrine_quorum_repairs", "Repairs of the metadata log while the node was running");
  const jump = gauge(registry, "vitrine_clock_jump_seconds", "The wall clock jump that expiry currently ignores");
  const ids = gauge(registry, "vitrine_producer_ids", "Producer ids and idempotency keys stored, over all replicas");
  const idsMax = gauge(registry, "vitrine_producer_ids_max", "The value of vitrine.producer.ids.max");
  const forgotten = counter(registry, "vitrine_producer_ids_forgotten", "Producer ids dropped before their expiry");
  return ({ safeguards }) => {
    if (!safeguards) return;
    logs.set(safeguards.strayLogs);
    bytes.set(safeguards.strayBytes);
    recovering.set(Number(safeguards.isRecoveringMetadata));
    set(repairs, safeguards.metadataRepairs);
    jump.set(safeguards.clockJumpMs / 1000);
    ids.set(safeguards.producers.ids);
    idsMax.set(safeguards.producers.idsMax);
    set(forgotten, safeguards.producers.forgotten);
  };
}

function trafficFamilies(registry: Metrics): Update {
  const named = new Set<string>();
  const pairs = (["records_in", "bytes_in", "records_out", "bytes_out"] as const).map((name) => ({
    field: FIELDS[name],
    broker: counter(registry, `vitrine_broker_${name}`, `${TEXTS[name]} all topics`),
    topic: counter(registry, `vitrine_topic_${name}`, `${TEXTS[name]} a topic on this broker`, ["topic"]),
  }));
  const replicated = counter(registry, "vitrine_broker_replication_bytes_out", "Bytes fetched by followers");
  const decoded = counter(
    registry,
    "vitrine_records_decoded",
    "Records re-encoded on produce, to apply the topic's compression.type or to correct a client's batch",
  );
  const requests = counter(registry, "vitrine_broker_requests", "Kafka protocol requests", ["api"]);
  const connections = gauge(registry, "vitrine_broker_connections", "Open Kafka protocol connections");
  return (now) => {
    const byTopic = bounded(now.byTopic, named);
    for (const { field, broker, topic } of pairs) {
      set(broker, now.total[field]);
      topic.reset();
      for (const [name, traffic] of byTopic) topic.inc({ topic: name }, traffic[field]);
    }
    set(replicated, now.replicationBytesOut);
    set(decoded, now.decodedRecords);
    requests.reset();
    for (const [api, count] of now.requests) requests.inc({ api }, count);
    connections.set(now.connections);
  };
}

function diskFamilies(registry: Metrics): Update {
  const commits = counter(registry, "vitrine_disk_commits", "Storage transactions committed");
  const committed = counter(registry, "vitrine_disk_committed_bytes", "Batch bytes committed to disk");
  const seconds = gauge(registry, "vitrine_disk_commit_seconds", "Duration of recent disk commits", ["quantile"]);
  const online = gauge(registry, "vitrine_disk_online", "1 if the log directory is writable");
  const faulty = gauge(registry, "vitrine_disk_fault", "1 until the disk has recovered from this fault", ["fault"]);
  const faults = counter(registry, "vitrine_disk_faults", "Times the disk became stalled, unreadable or nearly full");
  const used = gauge(registry, "vitrine_disk_used_bytes", "Total size of this broker's logs in bytes");
  const free = gauge(registry, "vitrine_disk_free_bytes", "Free bytes on the log directory's disk");
  const waiting = gauge(registry, "vitrine_disk_uncommitted_bytes", "Bytes waiting to be committed to disk");
  const waitingMax = gauge(
    registry,
    "vitrine_disk_uncommitted_bytes_max",
    "Uncommitted bytes at which the broker stops reading from producers",
  );
  return ({ disk }) => {
    set(commits, disk.commits);
    set(committed, disk.committedBytes);
    seconds.set({ quantile: "0.5" }, disk.commitMs.p50 / 1000);
    seconds.set({ quantile: "0.99" }, disk.commitMs.p99 / 1000);
    seconds.set({ quantile: "1" }, disk.commitMs.max / 1000);
    online.set(disk.online ? 1 : 0);
    for (const fault of DISK_FAULTS) faulty.set({ fault }, disk.fault === fault ? 1 : 0);
    set(faults, disk.faults);
    used.set(disk.usedBytes);
    free.set(disk.freeBytes);
    waiting.set(disk.uncommittedBytes);
    waitingMax.set(disk.uncommittedBytesMax);
  };
}

function repairFamilies(registry: Metrics): Update {
  const replicas = gauge(registry, "vitrine_damaged_replicas", "Replicas with unreadable offsets", ["state"]);
  const damaged = counter(registry, "vitrine_damaged_offsets", "Offsets that were found to be unreadable");
  const repaired = counter(registry, "vitrine_repaired_offsets", "Damaged offsets restored from a good copy");
  const lost = counter(registry, "vitrine_lost_offsets", "Damaged offsets whose loss an operator accepted");
  const scrubbed = counter(registry, "vitrine_scrub_bytes", "Batch bytes that the scrub has verified");
  const passes = counter(registry, "vitrine_scrub_passes", "Completed passes of the scrub");
  const completed = gauge(registry, "vitrine_scrub_completed_timestamp_seconds", "End of the last scrub pass, or 0");
  return ({ repair, scrub }) => {
    set(scrubbed, scrub.bytes);
    set(passes, scrub.passes);
    completed.set((scrub.completedMs ?? 0) / 1000);
    for (const state of ["repairing", "no-copy"])
      replicas.set({ state }, repair.replicas.filter((replica) => replica.state === state).length);
    set(damaged, repair.damagedOffsets);
    set(repaired, repair.repairedOffsets);
    set(lost, repair.lostOffsets);
  };
}

function discardFamilies(registry: Metrics): Update {
  const records = counter(
    registry,
    "vitrine_discarded_records",
    "Records that the broker wrote as leader, and truncated because the new leader lacks them",
  );
  const acknowledged = counter(
    registry,
    "vitrine_discarded_acknowledged_records",
    "Discarded records that were, or may have been, produced with acks=0 or acks=1",
  );
  return ({ discarded }) => {
    set(records, discarded.records);
    set(acknowledged, discarded.acknowledgedRecords);
  };
}

function writeStageFamily(registry: Metrics): Update {
  let last: BrokerReading["writeStages"] = new Map();
  readHistogram(registry, {
    name: "vitrine_write_stage_seconds",
    help: "Write latency by stage, sampled one write at a time",
    labelNames: ["stage"],
    read: () => Array.from(last, ([stage, reading]) => [{ stage }, reading]),
  });
  return ({ writeStages }) => {
    last = writeStages;
  };
}

function partitionFamilies(registry: Metrics): Update {
  const leaders = gauge(registry, "vitrine_broker_leaders", "Partitions that this broker leads");
  const urp = gauge(registry, "vitrine_broker_under_replicated", "Under-replicated partitions led by this broker");
  const belowMin = gauge(
    registry,
    "vitrine_broker_below_min_isr",
    "Partitions led by this broker that are below min.insync.replicas and reject acks=all",
  );
  const isrSizes = gauge(registry, "vitrine_broker_isr_size", "Partitions led by this broker, by ISR size", ["size"]);
  const lagMax = gauge(
    registry,
    "vitrine_replication_lag_records_max",
    "Maximum replication lag of any follower, in offsets",
  );
  const lagHelp = "Maximum replication lag per follower, in offsets";
  const lag = gauge(registry, "vitrine_replication_lag_records", lagHelp, ["follower"]);
  return ({ led }) => {
    leaders.set(led.length);
    urp.set(led.filter((partition) => partition.isr < partition.replicas).length);
    belowMin.set(led.filter((partition) => partition.isr < Math.min(partition.minIsr, partition.replicas)).length);
    isrSizes.reset();
    lag.reset();
    const behind = new Map<number, number>();
    for (const partition of led) {
      isrSizes.inc({ size: partition.isr });
      for (const [follower, records] of partition.lag)
        behind.set(follower, Math.max(behind.get(follower) ?? 0, records));
    }
    for (const [follower, records] of behind) lag.set({ follower }, records);
    lagMax.set(Math.max(0, ...behind.values()));
  };
}

/** A client's metric name is a label, so that it cannot collide with the broker's families. */
function clientFamilies(registry: Metrics): Update {
  const labels = ["client_id", "client_instance_id", "metric", "attributes"];
  const help =
    "Metrics pushed by clients (KIP-714): latest gauge values, and sums since the first report to this broker";
  const values = gauge(registry, "vitrine_client_metric", help, labels);
  return ({ pushing = [] }) => {
    values.reset();
    let remaining = CLIENT_SERIES_MAX;
    for (const { clientId, instanceId, series } of pushing)
      for (const { metric, attributes, total } of series.slice(0, remaining)) {
        values.set({ client_id: clientId, client_instance_id: instanceId, metric, attributes }, total);
        remaining -= 1;
      }
  };
}

function cleanerFamilies(registry: Metrics): Update {
  const compactions = counter(registry, "vitrine_cleaner_compactions", "Partition compactions");
  const dirty = gauge(registry, "vitrine_cleaner_max_dirty_percent", "Highest dirty percentage of any log");
  const recopy = gauge(
    registry,
    "vitrine_cleaner_recopy_percent",
    "Percentage of bytes retained by the last compaction",
  );
  const buffer = gauge(
    registry,
    "vitrine_cleaner_max_buffer_utilization_percent",
    "Utilization of the cleaner's key map, in percent",
  );
  const seconds = gauge(registry, "vitrine_cleaner_max_clean_time_seconds", "Duration of the last compaction");
  const help = "Partitions that cannot be compacted because a batch is corrupt";
  const uncleanable = gauge(registry, "vitrine_cleaner_uncleanable_partitions", help);
  const held = gauge(
    registry,
    "vitrine_cleaner_held_partitions",
    "Partitions that keep expired tombstones or transaction markers for a replica on another broker",
  );
  const age = gauge(registry, "vitrine_cleaner_since_last_run_seconds", "Time since the cleaner last checked its logs");
  return ({ cleaner }) => {
    set(compactions, cleaner.compactions);
    dirty.set(cleaner.maxDirtyPercent);
    recopy.set(cleaner.recopyPercent);
    buffer.set(cleaner.bufferUtilizationPercent);
    seconds.set(cleaner.cleanTimeMs / 1000);
    uncleanable.set(cleaner.uncleanablePartitions);
    held.set(cleaner.heldPartitions);
    age.set(cleaner.sinceLastScanMs / 1000);
  };
}

function quorumFamilies(registry: Metrics): Update {
  const role = gauge(registry, "vitrine_quorum_role", "1 for this node's current role in the metadata quorum", [
    "role",
  ]);
  const epoch = gauge(registry, "vitrine_quorum_epoch", "Epoch of the metadata quorum");
  const leader = gauge(registry, "vitrine_quorum_leader", "Id of the active controller, or -1 if unknown");
  const logEnd = gauge(registry, "vitrine_quorum_log_end_offset", "End offset of this node's metadata log");
  const committed = gauge(registry, "vitrine_quorum_high_watermark", "High watermark of the metadata log");
  return ({ quorum }) => {
    for (const name of QUORUM_ROLES) role.set({ role: name }, quorum?.role === name ? 1 : 0);
    epoch.set(quorum?.epoch ?? -1);
    leader.set(quorum?.leader ?? -1);
    logEnd.set(quorum?.logEnd ?? -1);
    committed.set(quorum?.highWatermark ?? -1);
  };
}

const FIELDS = {
  records_in: "recordsIn",
  bytes_in: "bytesIn",
  records_out: "recordsOut",
  bytes_out: "bytesOut",
} as const;

const TEXTS = {
  records_in: "Records produced to",
  bytes_in: "Bytes of batches produced to",
  records_out: "Records fetched by consumers from",
  bytes_out: "Bytes of batches fetched by consumers from",
} as const;

/**
 * A topic retains its series for as long as it exists, so that neither its counters nor those of `(other)` decrease.
 */
function bounded(byTopic: ReadonlyMap<string, BrokerTraffic>, named: Set<string>): Map<string, BrokerTraffic> {
  for (const topic of named) if (!byTopic.has(topic)) named.delete(topic);
  const shown = new Map<string, BrokerTraffic>();
  const other = { recordsIn: 0, bytesIn: 0, recordsOut: 0, bytesOut: 0 };
  let others = 0;
  for (const [topic, traffic] of byTopic) {
    if (!named.has(topic) && named.size < TOPIC_SERIES_MAX) named.add(topic);
    if (named.has(topic)) shown.set(topic, traffic);
    else {
      others += 1;
      for (const field of Object.values(FIELDS)) other[field] += traffic[field];
    }
  }
  if (others > 0) shown.set(OTHER, other);
  return shown;
}

/** A counter whose total is set from a reading. */
function counter(registry: Metrics, name: string, help: string, labelNames: string[] = []) {
  return new Counter({ name, help, labelNames, registers: [registry] });
}

function set(family: Counter, value: number): void {
  family.reset();
  family.inc(value);
}

function gauge(registry: Metrics, name: string, help: string, labelNames: string[] = []) {
  return new Gauge({ name, help, labelNames, registers: [registry] });
}
