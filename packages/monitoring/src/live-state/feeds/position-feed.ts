import { fetcherColumns, type Row, type TableName } from "@vitrine/api";
import { isInternalTopic, partitionKey, type PartitionPositions } from "@vitrine/core";
import type { LiveCluster } from "../live-cluster.ts";
import type { PositionFeed } from "../live-cluster-options.ts";
import { ClientMetricRows } from "../nodes/client-metric-rows.ts";
import { ClientRows } from "../nodes/client-rows.ts";
import { CompactionRows } from "../topics/compaction-rows.ts";
import { DamageRows } from "../topics/damage-rows.ts";
import { LastWrites } from "../topics/last-writes.ts";
import { SmoothedRate, tenths } from "../smoothed-rate.ts";
import { GroupFeed } from "./group-feed.ts";
import type { NodeReport } from "../nodes/node-tracker.ts";
import { ProducerRows } from "../producers/producer-rows.ts";
import { WriterRows } from "../producers/writer-rows.ts";
import { RecentWrites } from "../nodes/recent-writes.ts";
import { quorumFieldsOf } from "../nodes/quorum-tracker.ts";
import type { NodeMetrics, NodePositions } from "../source.ts";

interface Tracked {
  /** Positions are reported by name, which a recreated topic shares with its predecessor. */
  readonly topicId: string | undefined;
  positions: PartitionPositions;
  /** The values one second ago, for computing rates. */
  logEnd: number;
  bytesIn: number;
  recordsIn: number;
  epoch: number;
  inMsgs: number;
  inOffsets: number;
  inBytes: number;
  /** Null while it is idle. */
  rates: Rates | null;
  /** Its first second after an election is incomplete, and has the writes that waited, so the average omits it. */
  isNewLeader: boolean;
}

interface Rates {
  readonly records: SmoothedRate;
  readonly offsets: SmoothedRate;
  readonly bytes: SmoothedRate;
}

const newRates = (wasIdle: boolean): Rates => ({
  records: new SmoothedRate({ wasIdle }),
  offsets: new SmoothedRate({ wasIdle }),
  bytes: new SmoothedRate({ wasIdle }),
});

/**
 * Fills a broker's live state from its own positions. Changes that the state machines marked are applied at each tick,
 * and rates once per second. Idle partitions cost nothing.
 */
export class BrokerPositionFeed implements PositionFeed {
  readonly #cluster: LiveCluster;
  readonly #node: NodePositions;
  readonly #selfId: number;
  readonly #clients: ClientRows;
  readonly #clientMetrics: ClientMetricRows;
  readonly #compactions: CompactionRows;
  readonly #damage: DamageRows | undefined;
  readonly #producers: ProducerRows;
  readonly #writers: WriterRows;
  readonly #writes = new RecentWrites();
  readonly #lastWrites: LastWrites;
  readonly #out = newRates(false);
  readonly #groups: GroupFeed | null;
  readonly #tracked = new Map<string, Tracked>();
  /** Written to since the last second, or with a rate that must fall to zero. */
  readonly #active = new Set<string>();
  /** The metadata offset at which deleted partitions were last removed. */
  #sweptOffset = -1;
  #last: { readonly atMs: number; readonly metrics: NodeMetrics } | null = null;

  constructor(cluster: LiveCluster, selfId: number, node: NodePositions) {
    this.#cluster = cluster;
    this.#selfId = selfId;
    this.#node = node;
    this.#clients = new ClientRows(cluster.tables, selfId);
    this.#clientMetrics = new ClientMetricRows(cluster.tables, selfId);
    this.#compactions = new CompactionRows(cluster.tables, selfId);
    this.#writers = new WriterRows(cluster.tables, selfId);
    this.#lastWrites = new LastWrites(cluster.tables, cluster.engine);
    this.#damage =
      node.repairs && new DamageRows(cluster.tables, selfId, node.repairs, (event) => cluster.publish([event]));
    this.#producers = new ProducerRows(cluster.tables, node);
    for (const positions of node.partitions()) this.#take(positions);
    this.#groups =
      node.groups === undefined
        ? null
        : new GroupFeed({
            tables: cluster.tables,
            tracker: cluster.groups,
            groups: node.groups,
            selfId,
            errors: cluster.errors,
            onEvents: (events) => cluster.publish(events),
          });
    cluster.setFeed(this);
  }

  refresh(): void {
    for (const positions of this.#node.drainDirty()) this.#take(positions);
    const quorum = this.#node.quorum();
    if (quorum !== null) this.#cluster.quorum.setReport(this.#selfId, quorumFieldsOf(quorum));
    this.#groups?.refresh();
  }

  second(nowMs: number): void {
    const elapsedMs = this.#last === null ? 0 : nowMs - this.#last.atMs;
    const totals = { inMsgs: 0, inBytes: 0 };
    this.#forgetDeleted();
    if (elapsedMs > 0) {
      for (const key of this.#active) this.#rate(key, nowMs, elapsedMs, totals);
    }
    const metrics = this.#node.node();
    this.#cluster.nodes.setReport(this.#selfId, this.#report(metrics, totals, elapsedMs), nowMs);
    this.#clients.second(nowMs, this.#node.clients());
    this.#clientMetrics.second(this.#node.clientMetrics?.() ?? []);
    this.#compactions.second(this.#node.compactions?.() ?? []);
    this.#writers.second(nowMs, this.#node.writers?.() ?? []);
    this.#damage?.second();
    this.#lastWrites.sweep();
    this.#showRequests();
    this.#last = { atMs: nowMs, metrics };
  }

  #take(positions: PartitionPositions): void {
    const key = partitionKey(positions.topic, positions.partition);
    const tracked = this.#tracked.get(key);
    const topicId = this.#cluster.engine.topic(positions.topic)?.topicId;
    if (tracked === undefined || tracked.epoch !== positions.leaderEpoch || tracked.topicId !== topicId) {
      const { bytesIn, recordsIn, leaderEpoch: epoch } = positions;
      const start = { logEnd: this.#ownEnd(positions), bytesIn, recordsIn, epoch, rates: newRates(false) };
      this.#tracked.set(key, {
        topicId,
        positions,
        ...start,
        inMsgs: 0,
        inOffsets: 0,
        inBytes: 0,
        isNewLeader: epoch > 0,
      });
      // For writes before this leadership, only the records' timestamps are known.
      const { topic, maxTimestampMs = -1 } = positions;
      if (maxTimestampMs >= 0 && maxTimestampMs <= Date.now())
        this.#lastWrites.note(this.#selfId, topic, maxTimestampMs);
    } else tracked.positions = positions;
    this.#active.add(key);
    this.#show(key);
  }

  #rate(key: string, nowMs: number, elapsedMs: number, totals: { inMsgs: number; inBytes: number }): void {
    const tracked = this.#tracked.get(key);
    if (tracked === undefined) {
      this.#active.delete(key);
      return;
    }
    const logEnd = this.#ownEnd(tracked.positions);
    const hadRate = tracked.inOffsets > 0 || tracked.inBytes > 0;
    const hasGrown = logEnd > tracked.logEnd;
    const rates = (tracked.rates ??= newRates(true));
    const { topic, partition, recordsIn } = tracked.positions;
    tracked.inMsgs = rates.records.add(recordsIn - tracked.recordsIn, elapsedMs);
    tracked.inOffsets = rates.offsets.add(logEnd - tracked.logEnd, elapsedMs);
    tracked.inBytes = Math.round(rates.bytes.add(tracked.positions.bytesIn - tracked.bytesIn, elapsedMs));
    const { isNewLeader } = tracked;
    if (isNewLeader) Object.assign(tracked, { rates: newRates(false), isNewLeader: false });
    tracked.logEnd = logEnd;
    tracked.bytesIn = tracked.positions.bytesIn;
    tracked.recordsIn = recordsIn;
    if (!isInternalTopic(topic)) totals.inMsgs += tracked.inMsgs;
    totals.inBytes += tracked.inBytes;
    const hasRate = tracked.inOffsets > 0 || tracked.inBytes > 0;
    if (hadRate || hasRate) this.#show(key);
    // A rate takes seconds to decay, in which the producers stay the same.
    if (hasGrown || !hasRate) this.#producers.refresh(topic, partition, tracked.epoch);
    if (hasGrown) this.#lastWrites.note(this.#selfId, topic, nowMs);
    if (hasRate || isNewLeader) return;
    tracked.rates = null;
    this.#active.delete(key);
    if (!this.#cluster.hasPartition(topic, partition)) this.#tracked.delete(key);
  }

  /** Nothing reports the deletion of a partition, and `#rate` does not visit an idle one. */
  #forgetDeleted(): void {
    const { engine } = this.#cluster;
    const { offset } = engine.metadataPosition();
    if (offset === this.#sweptOffset) return;
    this.#sweptOffset = offset;
    this.#producers.sweep((topic, partition) => engine.topic(topic)?.partitions[partition] !== undefined);
    for (const [key, { topicId, positions }] of this.#tracked)
      if (engine.topic(positions.topic)?.topicId !== topicId) this.#tracked.delete(key);
  }

  #show(key: string): void {
    const tracked = this.#tracked.get(key);
    if (tracked === undefined) return;
    const { positions, inMsgs, inOffsets, inBytes } = tracked;
    const { topic, partition, bytesIn: _, recordsIn: __, maxTimestampMs: ___, ...shown } = positions;
    this.#cluster.partitions.setPositions(topic, partition, { ...shown, inMsgs, inOffsets, inBytes });
  }

  #showRequests(): void {
    const broker = this.#selfId;
    this.#replace("fetchers", this.#node.fetchers?.(), ({ id, topicId, starts, ...of }) => {
      const client = { client_id: of.clientId, host: of.host, since: of.sinceMs, fetching: of.isFetching };
      const offsets = { partitions: [...starts.keys()], starts: [...starts.values()] };
      return fetcherColumns.row({ id: `${broker}/${id}`, broker, topic_id: topicId, ...client, ...offsets });
    });
  }

  #replace<Report>(table: TableName, reports: readonly Report[] | undefined, rowOf: (report: Report) => Row): void {
    const { tables } = this.#cluster;
    const rows = new Map(reports?.map(rowOf).map((row) => [String(row[0]), row]));
    for (const [id, row] of rows) tables.set(table, id, row);
    for (const [id] of tables.snapshot(table, (_, key) => !rows.has(key))) tables.remove(table, String(id));
  }

  #ownEnd(positions: PartitionPositions): number {
    return positions.replicas.find((replica) => replica.node === this.#selfId)?.logEnd ?? positions.highWatermark;
  }

  #report(metrics: NodeMetrics, totals: { inMsgs: number; inBytes: number }, elapsedMs: number): NodeReport {
    const before = this.#last?.metrics ?? metrics;
    return {
      pid: metrics.pid,
      up_since: metrics.upSinceMs,
      in_msgs: tenths(totals.inMsgs),
      in_bytes: totals.inBytes,
      out_msgs: this.#out.records.add(metrics.recordsOut - before.recordsOut, elapsedMs),
      out_bytes: Math.round(this.#out.bytes.add(metrics.bytesOut - before.bytesOut, elapsedMs)),
      disk_used: metrics.diskUsed,
      disk_free: metrics.diskFree,
      rss: metrics.rss,
      cpu: Math.round(metrics.cpuPercent),
      connections: metrics.connections,
      uncommitted: metrics.uncommittedBytes,
      durability: metrics.durability,
      commit_ms: metrics.commitMs,
      write_ms: this.#writes.second(metrics.writeStages),
      certificate_expiry: metrics.certificateExpiryMs ?? null,
      certificate_rejected: metrics.hasRejectedCertificate ?? null,
      superseding_voters: metrics.supersedingVoters ?? null,
      stray_logs: metrics.strayLogs ?? null,
      fault_rules: metrics.faultRules ?? null,
      forgotten_producers: metrics.forgottenProducers ?? null,
      untracked_fetches: metrics.untrackedFetches ?? null,
      disruptions: this.#cluster.disruptions.own.map((rule) => JSON.stringify(rule)),
      refused_connections: metrics.refusedConnections ?? null,
      open_files_max: Number.isFinite(metrics.openFilesMax) ? metrics.openFilesMax! : null,
      unexpected_exits: this.#cluster.ownExits().map((exits) => JSON.stringify(exits)),
    };
  }
}
