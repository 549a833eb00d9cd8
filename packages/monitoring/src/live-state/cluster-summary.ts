import {
  clusterColumns,
  type ClusterHealth,
  type ClusterInfo,
  groupColumns,
  isLowered,
  type LiveTables,
  type LossSummary,
  METRICS_SAMPLES,
  metricsColumns,
  nodeColumns,
  type Row,
  type HealthStatus,
  evaluateCluster,
  unavailableNodes,
} from "@vitrine/api";
import { CLUSTER_COLOUR, CLUSTER_NAME, INTERNAL_TOPICS, isFit, isHiddenGroup } from "@vitrine/core";
import type { NodeId } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { FailoverTracker } from "./events/failover-tracker.ts";
import { controllerEpochOf } from "./metadata-rows.ts";
import type { Disruptions } from "./nodes/disruptions.ts";
import type { NodeTracker } from "./nodes/node-tracker.ts";
import type { PartitionSums } from "./topics/partition-sums.ts";
import { tenths } from "./smoothed-rate.ts";

export interface SummaryParts {
  readonly engine: Engine;
  readonly version: string;
  readonly tables: LiveTables;
  readonly sums: PartitionSums;
  readonly nodes: NodeTracker;
  readonly failovers: FailoverTracker;
  readonly disruptions: Disruptions;
  readonly voters: () => readonly NodeId[];
  readonly hasQuorum: (nowMs: number) => boolean;
  readonly isQuorumUnknown?: boolean;
  readonly processControl?: boolean;
}

const UNKNOWN_PAST: HealthStatus = {
  level: "warning",
  text: "Cluster health at this time is unknown: it may have been stopped or without a quorum. This is the last recorded state",
  causes: [],
};

/** Aggregates over all rows: node load, counts, the health status and the chart sample. */
export class ClusterSummary {
  readonly #parts: SummaryParts;
  readonly #samples: string[] = [];
  #lowered = { second: -1, topics: [] as TopicInfo[] };
  #lagSum = { version: 0, lag: 0 };

  constructor(parts: SummaryParts) {
    this.#parts = parts;
  }

  update(nowMs: number, topics: number): void {
    const { tables, nodes, engine } = this.#parts;
    // An attached cluster that has never responded has no id or rows.
    if (engine.clusterId === "") return;
    const all = this.#parts.sums.all();
    const unavailable = unavailableNodes(tables.rows("nodes"));
    for (const id of nodes.ids()) nodes.setLoad(id, all.loadOf(id, unavailable), nowMs);
    const health = this.#health();
    const rows = tables.snapshot("nodes");
    const voters = this.#parts.voters();
    const isUnconfirmed = engine.isQuorumUnknown();
    const quorum = { has: this.#parts.hasQuorum(nowMs), voters, ...(isUnconfirmed && { unknown: true as const }) };
    const losses = (engine.losses?.list() ?? []).map(({ topic, losses: ofTopic }): LossSummary => ({
      topic,
      isCertain: ofTopic.some(({ state }) => state === "certain"),
    }));
    const disruptions = this.#parts.disruptions.all(rows);
    // This visits every partition, so it runs once a second.
    const second = Math.floor(nowMs / 1_000);
    if (this.#lowered.second !== second)
      this.#lowered = { second, topics: [...engine.topics()].filter(({ partitions }) => partitions.some(isLowered)) };
    const lowered = this.#lowered.topics.map(({ name }) => name);
    // No view serves these. The status of a restricted viewer is computed from them.
    tables.setInfo("disruptions", disruptions);
    tables.setInfo("lowered", lowered);
    const unfit = engine.brokers().flatMap(({ id, fitness }) => (fitness && !isFit(fitness.faults) ? [id] : []));
    tables.setInfo("unfit", unfit);
    tables.setInfo("losses", losses);
    const hidden = this.#parts.sums.internal();
    const internal = hidden.counts(unavailable);
    const status =
      this.#parts.isQuorumUnknown === true
        ? UNKNOWN_PAST
        : evaluateCluster({ nodes: rows, health, internal, quorum, losses, lowered, unfit, disruptions, nowMs });
    const counts = countsOf(rows, health, topics);
    const controller = engine.controllerId();
    const info: ClusterInfo = {
      cluster_id: engine.clusterId,
      name: engine.clusterSetting(CLUSTER_NAME),
      colour: engine.clusterSetting(CLUSTER_COLOUR),
      version: this.#parts.version,
      verdict: status,
      controller,
      quorum: { leader: quorum.has ? controller : -1, epoch: controllerEpochOf(engine), ...quorum },
      counts,
      internal_load: Array.from(nodes.ids(), (id) => ({ id, ...hidden.loadOf(id, unavailable) })),
      ...(this.#parts.isQuorumUnknown === true && { health_unknown: true }),
      process_control: this.#parts.processControl === true,
      failover: this.#parts.failovers.latest(),
    };
    tables.setInfo("cluster", info);
    tables.set("clusters", engine.clusterId, this.#clusterRow(status, counts));
  }

  /** Adds this second's sample to the `metrics` table, and removes those older than five minutes. */
  sample(nowMs: number): void {
    const { tables } = this.#parts;
    const ts = Math.floor(nowMs / 1000) * 1000;
    const key = String(ts);
    const { sums } = this.#parts;
    const { inMsgs, inBytes } = sums.all();
    // Offset commits and transaction states are not records that a client produced.
    const coordinatorMsgs = [...INTERNAL_TOPICS].reduce((sum, topic) => sum + sums.of(topic).inMsgs, 0);
    const health = this.#health();
    let [outMsgs, outBytes] = [0, 0];
    for (const row of tables.rows("nodes")) {
      outMsgs += nodeColumns.get(row, "out_msgs") ?? 0;
      outBytes += nodeColumns.get(row, "out_bytes") ?? 0;
    }
    const sample = metricsColumns.row({
      ts,
      in_msgs: tenths(inMsgs - coordinatorMsgs),
      out_msgs: tenths(outMsgs),
      in_bytes: inBytes,
      out_bytes: outBytes,
      worst_lag: sums.worstLag(),
      urp: health.underReplicated,
      offline: health.offline,
      below_min_isr: health.belowMinIsr,
      consumer_lag: this.#consumerLag(),
    });
    if (tables.get("metrics", key) === undefined) this.#samples.push(key);
    tables.set("metrics", key, sample);
    while (this.#samples.length > METRICS_SAMPLES) tables.remove("metrics", this.#samples.shift()!);
  }

  #consumerLag(): number {
    const { tables } = this.#parts;
    const version = tables.tableVersion("groups");
    if (version === this.#lagSum.version) return this.#lagSum.lag;
    let lag = 0;
    for (const row of tables.rows("groups"))
      if (!isHiddenGroup(groupColumns.get(row, "id"))) lag += groupColumns.get(row, "lag") ?? 0;
    this.#lagSum = { version, lag };
    return lag;
  }

  #health(): ClusterHealth {
    return this.#parts.sums.health(unavailableNodes(this.#parts.tables.rows("nodes")));
  }

  #clusterRow(status: HealthStatus, counts: ClusterInfo["counts"]): Row {
    const { engine, version } = this.#parts;
    return clusterColumns.row({
      id: engine.clusterId,
      name: engine.clusterSetting(CLUSTER_NAME) ?? "local",
      kind: "own",
      level: status.level,
      text: status.text,
      version,
      brokers: counts.brokers,
      brokers_online: counts.brokers_online,
      topics: counts.topics,
      partitions: counts.partitions,
    });
  }
}

export function countsOf(nodes: readonly Row[], health: ClusterHealth, topics: number): ClusterInfo["counts"] {
  const brokers = nodes.filter((row) => nodeColumns.get(row, "roles").includes("broker"));
  return {
    brokers: brokers.length,
    brokers_online: brokers.filter((row) => nodeColumns.get(row, "state") === "online").length,
    topics,
    partitions: health.partitions,
    urp: health.underReplicated,
    offline: health.offline,
    below_min_isr: health.belowMinIsr,
  };
}
