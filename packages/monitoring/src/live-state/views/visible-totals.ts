/** Cluster totals and health for a restricted viewer. Unless it sees the cluster, they count only its own topics. */
import {
  clusterColumns,
  type ClusterInfo,
  type LiveTables,
  type LossSummary,
  nodeColumns,
  type Row,
  topicColumns,
  unavailableNodes,
  evaluateCluster,
} from "@vitrine/api";
import type { Disruption } from "@vitrine/core";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { countsOf } from "../cluster-summary.ts";
import { NO_REPORT } from "../nodes/node-tracker.ts";
import { PartitionSums } from "../topics/partition-sums.ts";

interface Totals {
  readonly tables: LiveTables;
  readonly version: number;
  readonly topics: number;
  readonly sums: PartitionSums;
}

/** The rows and the info of one frame share a pass over the partitions. */
const latestTotals = new WeakMap<Visibility, Totals>();

export function visibleNodeRow(visibility: Visibility, tables: LiveTables, row: Row): Row {
  if (visibility.seesCluster) return row;
  const load = totalsOf(visibility, tables)
    .sums.all()
    .loadOf(nodeColumns.get(row, "id"), unavailableNodes(tables.rows("nodes")));
  return nodeColumns.patch(row, { ...NO_REPORT, ...load });
}

export function visibleClusterRow(visibility: Visibility, tables: LiveTables, row: Row): Row {
  if (visibility.seesCluster) return row;
  // The row and the info are always written together.
  const info = visibleClusterInfo(visibility, tables, tables.info("cluster").value as ClusterInfo);
  const { topics, partitions } = info.counts;
  return clusterColumns.patch(row, { level: info.verdict.level, text: info.verdict.text, topics, partitions });
}

export function visibleClusterInfo(visibility: Visibility, tables: LiveTables, info: ClusterInfo): ClusterInfo {
  if (!visibility.seesCluster) {
    const { topics, sums } = totalsOf(visibility, tables);
    const nodes = tables.snapshot("nodes");
    const unavailable = unavailableNodes(nodes);
    const [health, hidden] = [sums.health(unavailable), sums.internal()];
    const recorded = (tables.info("losses").value as LossSummary[] | null) ?? [];
    const losses = recorded.filter(({ topic }) => visibility.canSee("topic", topic));
    const internal = hidden.counts(unavailable);
    const disruptions = (tables.info("disruptions").value as Disruption[] | null) ?? [];
    const lowered = ((tables.info("lowered").value ?? []) as string[]).filter((one) => visibility.canSee("topic", one));
    const unfit = (tables.info("unfit").value ?? []) as number[];
    const { quorum } = info;
    const status = info.health_unknown
      ? info.verdict
      : evaluateCluster({ nodes, health, internal, quorum, losses, lowered, unfit, disruptions, nowMs: Date.now() });
    const load = (info.internal_load ?? []).map(({ id }) => ({ id, ...hidden.loadOf(id, unavailable) }));
    return { ...info, verdict: status, internal_load: load, failover: null, counts: countsOf(nodes, health, topics) };
  }
  // A cause that affects a single partition links to its topic.
  const causes = info.verdict.causes.map((cause) => {
    const topic = /^\/topics\/(.+)$/.exec(cause.link)?.[1];
    return topic === undefined || visibility.canSee("topic", topic) ? cause : { ...cause, link: "/topics" };
  });
  return { ...info, verdict: { ...info.verdict, causes } };
}

function totalsOf(visibility: Visibility, tables: LiveTables): Totals {
  const { version } = tables;
  const known = latestTotals.get(visibility);
  if (known?.tables === tables && known.version === version) return known;
  const rows = tables.snapshot("topics", (_row, name) => visibility.canSee("topic", name));
  const names = new Set(rows.map((row) => topicColumns.get(row, "name")));
  const totals = { tables, version, topics: names.size, sums: new PartitionSums(tables, (name) => names.has(name)) };
  latestTotals.set(visibility, totals);
  return totals;
}
