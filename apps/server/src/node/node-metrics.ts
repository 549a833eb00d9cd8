/** Process metrics: memory, CPU, disk and rates for the console, and the broker's counters for /metrics. */
import { replicationFactorOf } from "@vitrine/api";
import type { Broker, BrokerOptions } from "@vitrine/broker";
import type { Engine } from "@vitrine/kafka-client/engine";
import { type NodeMetrics } from "@vitrine/monitoring/live-state";
import { lagOf } from "@vitrine/core";
import type { BrokerReading, BrokerTraffic, LedPartition } from "@vitrine/http-api";
import type { DiskStats } from "@vitrine/storage/sqlite";
import { apiName } from "@vitrine/protocol";

export interface NodeMetricsParts {
  readonly broker: Broker;
  readonly store: BrokerOptions["store"];
  readonly connections: () => number;
  readonly stats: () => DiskStats;
}

/** Call about once a second; CPU usage covers the time since the previous call. */
export function nodeMetricsReader(parts: NodeMetricsParts): () => NodeMetrics {
  const { broker, store, connections, stats } = parts;
  const upSinceMs = Math.round(Date.now() - process.uptime() * 1000);
  let last = { atMs: performance.now(), cpu: process.cpuUsage(), percent: 0 };
  let disk = { commits: -1, usedBytes: 0 };
  return () => {
    const atMs = performance.now();
    // A shorter interval is too noisy, so the previous value is reused.
    if (atMs - last.atMs >= 500) {
      const cpu = process.cpuUsage();
      const usedMs = (cpu.user - last.cpu.user + cpu.system - last.cpu.system) / 1000;
      last = { atMs, cpu, percent: (usedMs / (atMs - last.atMs)) * 100 };
    }
    const { health } = store;
    const { commits, commitMs } = stats();
    // Summing the sizes visits every partition, so it is done only after a commit.
    if (commits !== disk.commits) disk = { commits, usedBytes: usedBytesOf(store) };
    const { strayLogs, supersedingVoters, producers } = broker.safeguards();
    return {
      pid: process.pid,
      upSinceMs,
      rss: process.memoryUsage.rss(),
      cpuPercent: last.percent,
      connections: connections(),
      diskUsed: disk.usedBytes,
      diskFree: health.freeBytes,
      strayLogs,
      ...(supersedingVoters.length > 0 && { supersedingVoters }),
      forgottenProducers: producers.recentlyForgotten,
      untrackedFetches: broker.traffic.fetchers.untracked,
      faultRules: broker.faults.ruleCount,
      uncommittedBytes: health.uncommittedBytes,
      durability: health.durability,
      commitMs: commits === 0 ? null : Math.round(commitMs.p50 * 100) / 100,
      writeStages: new Map(
        Array.from(broker.writeStages.reading(), ([stage, { counts, sumSeconds }]) => [
          stage,
          { count: counts.reduce((sum, count) => sum + count, 0), sumMs: sumSeconds * 1000 },
        ]),
      ),
      recordsOut: broker.traffic.total.recordsOut,
      bytesOut: broker.traffic.total.bytesOut,
    };
  };
}

function usedBytesOf({ logs }: NodeMetricsParts["store"]): number {
  let usedBytes = 0;
  for (const log of logs.values()) usedBytes += log.sizeBytes;
  return usedBytes;
}

export interface BrokerReadingParts extends NodeMetricsParts {
  readonly engine: Engine;
}

/** The broker's values for /metrics. Iterates over all partitions once per scrape. */
export function brokerReading({
  broker,
  engine,
  store,
  connections,
  stats,
}: BrokerReadingParts): Omit<BrokerReading, "scrub"> {
  const { health } = store;
  const { commits, bytes, commitMs } = stats();
  const usedBytes = usedBytesOf(store);
  const { freeBytes, uncommittedBytes, uncommittedBytesMax } = health;
  const disk = {
    usedBytes,
    freeBytes,
    uncommittedBytes,
    uncommittedBytesMax,
    commits,
    committedBytes: bytes,
    commitMs,
  };
  return {
    total: { ...broker.traffic.total },
    replicationBytesOut: broker.traffic.replicationBytesOut,
    decodedRecords: broker.traffic.decodedRecords,
    byTopic: trafficByTopic(broker, store),
    requests: new Map(Array.from(broker.traffic.byApi, ([key, count]) => [apiName(key), count])),
    connections: connections(),
    disk: { ...disk, online: health.state === "online", fault: broker.disk.fault, faults: broker.disk.faultCount },
    repair: { ...broker.repairs.totals, replicas: broker.repairs.status() },
    discarded: broker.discarded,
    writeStages: broker.writeStages.reading(),
    led: ledPartitions(broker, engine),
    pushing: broker.clientMetrics(),
    safeguards: broker.safeguards(),
    faultRules: broker.faults.ruleCount,
    recentBatchesBytes: store.recentBatchesBytes(),
    cleaner: broker.cleanerReport(),
    quorum: broker.observer.quorum(),
  };
}

/** Includes follower replicas, because a counter must not decrease when leadership moves. */
function trafficByTopic(broker: Broker, store: BrokerOptions["store"]): Map<string, BrokerTraffic> {
  const byTopic = new Map<string, BrokerTraffic>();
  for (const log of store.logs.values()) {
    const { key, topicName } = log.descriptor;
    const counted = broker.traffic.of(key);
    if (!counted) continue;
    const sum = byTopic.get(topicName);
    byTopic.set(topicName, {
      recordsIn: counted.recordsIn + (sum?.recordsIn ?? 0),
      bytesIn: counted.bytesIn + (sum?.bytesIn ?? 0),
      recordsOut: counted.recordsOut + (sum?.recordsOut ?? 0),
      bytesOut: counted.bytesOut + (sum?.bytesOut ?? 0),
    });
  }
  return byTopic;
}

function ledPartitions(broker: Broker, engine: Engine): LedPartition[] {
  const { image, config } = broker;
  const led: LedPartition[] = [];
  for (const { topic, partition, replicas, logStart } of broker.observer.partitions()) {
    const assigned = image.topicsByName.get(topic)?.partitions.get(partition);
    if (!assigned) continue;
    const end = replicas.find(({ node }) => node === config.nodeId)?.logEnd ?? 0;
    const followers = replicas.filter(({ node, logEnd }) => node !== config.nodeId && logEnd >= 0);
    const info = engine.topic(topic);
    led.push({
      isr: assigned.isr.length,
      replicas: replicationFactorOf({ ...assigned, adding: assigned.addingReplicas }),
      minIsr: info?.partitions[partition]?.awaitsSecondReplica ? 1 : (info?.minInsyncReplicas ?? 1),
      lag: new Map(followers.map(({ node, logEnd }) => [node, lagOf(logEnd, { logStart, end }) ?? 0])),
    });
  }
  return led;
}
